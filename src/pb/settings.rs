//! Converts stakes and settings between the engine's types and API messages.

use super::{Coded, Guests, Hand, HouseRules, Level, Rake, RakeCap, Stakes, TableSettings, Tournament};
use crate::engine::{self, Chips, Micros};

impl TableSettings {
    /// Converts a position in the tournament schedule to the level number that players see. Positions count breaks, but
    /// level numbers do not.
    pub(crate) fn visible_level_number(&self, number: i32) -> i32 {
        let levels = self.tournament.iter().flat_map(|tournament| &tournament.levels);
        number - levels.zip(0..number).map(|(level, _)| i32::from(level.stakes.is_none())).sum::<i32>()
    }
}

impl Hand {
    /// Describes the hand's tournament level, as in `level 2`. A hand stores only its position in the schedule, so the
    /// schedule is needed to skip the breaks. If the schedule is unknown or has different stakes at that position,
    /// returns the position instead, as in `level 3, counting breaks`.
    pub(crate) fn describe_level(&self, settings: &TableSettings) -> String {
        let position = self.tournament_level;
        let levels = settings.tournament.iter().flat_map(|tournament| &tournament.levels);
        if levels.zip(1..).any(|(level, at)| at == position && level.stakes == self.stakes) {
            format!("level {}", settings.visible_level_number(position))
        } else {
            format!("level {position}, counting breaks")
        }
    }
}

/// Converts stakes to an API message.
pub const fn stakes(stakes: &engine::Stakes) -> Stakes {
    Stakes {
        small_bet: stakes.small_bet().units(),
        ante: Some(stakes.ante().units()),
        bring_in: stakes.bring_in().units(),
    }
}

/// Converts table settings to an API message, with every applicable field set.
pub fn table_settings(settings: &engine::TableSettings) -> TableSettings {
    TableSettings {
        display_name: settings.display_name.to_string(),
        stakes: Some(stakes(&settings.hand.stakes)),
        rules: Some(house_rules(&settings.hand.rules)),
        rake: Some(encode_rake(settings.hand.rules.rake.as_ref())),
        seat_count: i32::from(settings.seat_count),
        min_buy_in: settings.min_buy_in.units(),
        max_buy_in: settings.max_buy_in.map_or(0, Chips::units),
        return_window: nonzero_duration(settings.return_window_ms),
        settle_after: nonzero_duration(settings.hand.settle_after_ms),
        open_decks: settings.hand.open_decks,
        time_to_act: nonzero_duration(settings.hand.clock.time_to_act_ms),
        time_bank: nonzero_duration(settings.hand.clock.time_bank_ms),
        reconnect_time: nonzero_duration(settings.hand.clock.reconnect_ms),
        deal_after: settings.deal_after_ms.map(duration_from_millis),
        spectator_delay: nonzero_duration(settings.hand.spectator_delay_ms),
        currency: settings.currency.to_string(),
        tournament: settings.tournament.as_deref().map(encode_tournament),
        sit_out_limit: nonzero_duration(settings.sit_out_limit_ms),
        cut_time: nonzero_duration(settings.cut_time_ms),
        self_service: settings.self_service,
        guests: settings
            .guests
            .as_ref()
            .map(|all| Guests { player_ids: all.iter().map(ToString::to_string).collect() }),
    }
}

fn encode_tournament(tournament: &engine::Tournament) -> Tournament {
    let level = |level: &engine::Level| Level {
        stakes: level.stakes.as_ref().map(stakes),
        duration: nonzero_duration(level.length_ms),
    };
    let stops = tournament.stops();
    Tournament {
        start_time: Some(timestamp(tournament.start())),
        levels: tournament.levels().iter().map(level).collect(),
        stops_in_outage: tournament.stops_in_outage(),
        pause_time: stops.pause_time.map(timestamp),
        paused_for: (stops.paused_ms > 0).then(|| duration_from_micros(stops.paused_ms.saturating_mul(1000))),
    }
}

/// Converts a time to a protobuf `Timestamp`.
pub(crate) fn timestamp(Micros(at): Micros) -> prost_types::Timestamp {
    let nanos = i32::try_from(at.rem_euclid(1_000_000) * 1000).unwrap_or_default();
    prost_types::Timestamp { seconds: at.div_euclid(1_000_000), nanos }
}

/// Converts a protobuf `Timestamp` to a time, or returns `None` if it is invalid or out of range.
pub(crate) fn read_timestamp(time: prost_types::Timestamp) -> Option<Micros> {
    let micros = Some(time.nanos).filter(|nanos| (0..1_000_000_000).contains(nanos))? / 1000;
    time.seconds.checked_mul(1_000_000)?.checked_add(micros.into()).map(Micros)
}

/// Converts a non-negative number of microseconds to a protobuf `Duration`.
pub(crate) fn duration_from_micros(length: i64) -> prost_types::Duration {
    let prost_types::Timestamp { seconds, nanos } = timestamp(Micros(length));
    prost_types::Duration { seconds, nanos }
}

fn duration_from_millis(millis: u32) -> prost_types::Duration {
    let nanos = i32::try_from(millis % 1000 * 1_000_000).unwrap_or_default();
    prost_types::Duration { seconds: i64::from(millis / 1000), nanos }
}

/// Converts milliseconds to a protobuf `Duration`, or returns `None` for 0.
fn nonzero_duration(millis: u32) -> Option<prost_types::Duration> {
    (millis > 0).then(|| duration_from_millis(millis))
}

/// Converts house rules to an API message.
pub fn house_rules(rules: &engine::HouseRules) -> HouseRules {
    HouseRules {
        preset: rules.preset.code(),
        suit_order: rules.suit_order.code(),
        bring_in_may_fold: Some(rules.bring_in_may_fold),
        fold_without_bet: Some(rules.fold_without_bet),
        max_raises: i32::from(rules.max_raises),
        heads_up_cap: rules.heads_up_cap.code(),
        first_to_show: rules.first_to_show.code(),
        losing_hands: rules.losing_hands.code(),
        open_all_in_hands: Some(rules.open_all_in_hands),
        mucked_hands: rules.mucked_hands.code(),
        odd_chip: rules.odd_chip.code(),
    }
}

fn encode_rake(rake: Option<&engine::Rake>) -> Rake {
    let Some(rake) = rake else { return Rake { none: true, ..Rake::default() } };
    let caps = (2..).zip(rake.caps());
    let caps = caps.filter_map(|(player_count, cap)| Some(RakeCap { player_count, max_rake: (*cap)?.units() }));
    Rake {
        none: false,
        amount: rake.amount().units(),
        step: rake.step().units(),
        caps: caps.collect(),
        none_on_third_street: rake.none_on_third_street(),
    }
}

/// Converts the stakes in a response to the engine's type. Every field must be set, as it is in a response. Returns
/// `None` if the message is invalid.
pub fn read_stakes(stakes: &Stakes) -> Option<engine::Stakes> {
    let ante = Chips::new(stakes.ante?)?;
    let bring_in = Chips::new(stakes.bring_in)?;
    engine::Stakes::new(ante, bring_in, Chips::new(stakes.small_bet)?).ok()
}
