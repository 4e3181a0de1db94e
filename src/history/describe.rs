//! Describes game events in the language used at a poker table.

use super::ended::KnownCards;
use super::story::{AutoActionReason, CardDealt, GameEvent, GameEventKind, PotPart};
use crate::engine::{Action, Card, Chips, LeaveCause, SeatSet, low_in_words};

impl GameEvent {
    /// Returns the cards that were dealt or shown, with `None` for each card that the viewer may not see.
    pub fn cards(&self, known: &KnownCards) -> Vec<Option<Card>> {
        let (GameEventKind::CardsDealt(cards) | GameEventKind::HandShown(cards, _)) = &self.what else {
            return Vec::new();
        };
        cards.iter().map(|dealt| dealt.card.or_else(|| known.card(dealt.position))).collect()
    }

    /// Describes the event, for example "Seat 3 raises to 40".
    pub fn text(&self, known: &KnownCards) -> String {
        match &self.about {
            Some((seat, _)) => format!("Seat {seat} {}", self.deed(known)),
            None => self.deed(known),
        }
    }

    /// Describes the event without mentioning the player, for example "raises to 40".
    pub fn deed(&self, known: &KnownCards) -> String {
        match &self.what {
            GameEventKind::HandStarted(number, stakes) => {
                let (small, big) = (stakes.small_bet(), stakes.big_bet());
                let ante = stakes.ante();
                let bring_in = stakes.bring_in();
                format!("Hand {number} begins: Razz {small}/{big}, ante {ante}, bring-in {bring_in}")
            }
            GameEventKind::AntePaid { chips, all_in } => format!("posts the ante of {chips}{}", all_in_suffix(*all_in)),
            GameEventKind::DeckCut { made, missing } => describe_deck_cut(*made, *missing),
            GameEventKind::StreetDealt(street) => {
                let words = street.words();
                format!("{}{}", words[..1].to_uppercase(), &words[1..])
            }
            GameEventKind::CardsDealt(cards) => describe_dealt_cards(cards, known, self.about.is_some()),
            GameEventKind::Acted { action, chips, total_bet, all_in, missing: auto_reason } => {
                let why = match auto_reason {
                    None => "",
                    Some(AutoActionReason::TimedOut) => "runs out of time and ",
                    Some(AutoActionReason::Away) => "is away and ",
                };
                format!("{why}{}{}", describe_action(*action, *chips, *total_bet), all_in_suffix(*all_in))
            }
            GameEventKind::TimeBankUsed(millis) => {
                format!("uses {}.{} seconds of their time bank", millis / 1000, millis % 1000 / 100)
            }
            GameEventKind::ClockRestarted => "gets the full time to act again".to_owned(),
            GameEventKind::BetReturned(chips) => format!("gets back the uncalled {chips}"),
            GameEventKind::HandShown(_, low) => {
                let value = low.map_or_default(|low| format!(": {}", low_in_words(low)));
                format!("shows {}{value}", format_cards(self.cards(known).into_iter().flatten()))
            }
            GameEventKind::PotWon { chips, pot, low } => {
                let from = match pot {
                    PotPart::Only => String::new(),
                    PotPart::Main => " from the main pot".to_owned(),
                    PotPart::Side(number) => format!(" from side pot {number}"),
                };
                let with = low.map_or_default(|low| format!(" with {}", low_in_words(low)));
                format!("wins {chips}{from}{with}")
            }
            GameEventKind::HandSettled(rake) if rake.is_zero() => "The hand is settled".to_owned(),
            GameEventKind::HandSettled(rake) => format!("The hand is settled, with a rake of {rake}"),
            GameEventKind::HandVoided(reason) => format!("The hand is voided and all chips are returned: {reason}"),
            GameEventKind::DeckOpened(hand) => format!("The deck of hand {hand} was opened for an audit"),
            GameEventKind::SeatTaken(chips) => format!("sits down with {chips}"),
            GameEventKind::ChipsAdded(chips) => format!("adds {chips}"),
            GameEventKind::SeatLeft(chips) => describe_departure(*chips, LeaveCause::Asked),
            GameEventKind::SeatLost(chips, cause) => describe_departure(*chips, *cause),
            GameEventKind::LeavesAfterPlay => "will play this hand to its end, and then leave".to_owned(),
            GameEventKind::RanOutOfChips => "has no chips left".to_owned(),
            GameEventKind::ClosesAfterHand => "The table is closing: no new hand begins".to_owned(),
            GameEventKind::SatOut | GameEventKind::SatOutForNewTerms => "sits out".to_owned(),
            GameEventKind::SatIn => "is back".to_owned(),
            GameEventKind::LeavesAfterHand => "will leave after this hand".to_owned(),
            GameEventKind::ConnectionChanged { connected: true } => "has reconnected".to_owned(),
            GameEventKind::ConnectionChanged { connected: false } => "has disconnected".to_owned(),
            GameEventKind::SettingsChanged => "The settings of the table have changed".to_owned(),
            GameEventKind::TableClosed => "The table is closed".to_owned(),
        }
    }
}

fn describe_deck_cut(made: SeatSet, missing: SeatSet) -> String {
    let by = made
        .format_seat_list()
        .map_or_else(|| "Nobody cuts the deck".to_owned(), |seats| format!("The deck is cut by {seats}"));
    by + &missing.format_seat_list().map_or_default(|seats| format!("; no cut came from {seats}"))
}

fn describe_departure(chips: Chips, cause: LeaveCause) -> String {
    match cause {
        LeaveCause::Asked => format!("leaves with {chips}"),
        LeaveCause::Idle if chips.is_zero() => "has had no chips for too long, and loses the seat".to_owned(),
        LeaveCause::Idle => format!("has sat out for too long, and leaves with {chips}"),
        LeaveCause::Closed => format!("leaves with {chips}, because the table closes"),
        LeaveCause::Eliminated { hand, stack } => {
            format!("is eliminated in hand {hand}, with a starting stack of {stack}")
        }
    }
}

const fn all_in_suffix(all_in: bool) -> &'static str {
    if all_in { " and is all-in" } else { "" }
}

fn describe_action(action: Action, chips: Chips, total_bet: Chips) -> String {
    match action {
        Action::Fold => "folds".to_owned(),
        Action::Check => "checks".to_owned(),
        Action::Call => format!("calls {chips}"),
        Action::BringIn => format!("brings it in for {total_bet}"),
        Action::Complete => format!("completes to {total_bet}"),
        Action::Bet => format!("bets {chips}"),
        Action::Raise => format!("raises to {total_bet}"),
        Action::Show => "chooses to show".to_owned(),
        Action::Muck => "mucks".to_owned(),
    }
}

fn format_cards(cards: impl Iterator<Item = Card>) -> String {
    cards.map(|card| card.to_string()).collect::<Vec<_>>().join(" ")
}

/// Describes dealt cards, for example `gets 8d up and two cards down`, or `gets 8d up and As 4c down` if the viewer may
/// see them.
fn describe_dealt_cards(cards: &[CardDealt], known: &KnownCards, to_player: bool) -> String {
    let up = format_cards(cards.iter().filter_map(|dealt| dealt.card));
    if !to_player {
        return format!("The common card is {up}");
    }
    let is_down = |dealt: &&CardDealt| dealt.card.is_none();
    let seen = format_cards(cards.iter().filter(is_down).filter_map(|dealt| known.card(dealt.position)));
    let down = match (cards.iter().filter(is_down).count(), seen.is_empty()) {
        (0, _) => return format!("gets {up}"),
        (_, false) => format!("{seen} down"),
        (1, true) => "one card down".to_owned(),
        (_, true) => "two cards down".to_owned(),
    };
    if up.is_empty() { format!("gets {down}") } else { format!("gets {up} up and {down}") }
}
