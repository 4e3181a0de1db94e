//! Encodes records as bytes. Equal records always produce equal bytes.

use prost::Message;

use super::enums::Coded;
use super::{HandRecord, HandStart, OpenDeck, Origin, Record, TableRecord, WalletRecord};
use crate::engine::{
    Award, Card, CardKey, Chips, DealtIn, Departure, Event, HouseRules, LeaveCause, Level, Occupant, Opening, PlayerId,
    PlayerName, Pledge, Rake, Seat, Settings, Stakes, TableEvent, TableSettings, TableState, TimeUsed, Tournament,
};
use crate::ledger::{Seq, TableId, Transfer, TransferKind};
use crate::pb::record as pb;
use crate::pb::record::hand_event::Kind;

impl HandRecord {
    /// Encodes the record for storage.
    pub fn encode(&self) -> Vec<u8> {
        let message = pb::HandRecord {
            format: self.format().number,
            origin: Some(encode_origin(&self.origin)),
            events: self.events.iter().map(|event| pb::HandEvent { kind: Some(encode_hand_event(event)) }).collect(),
            salts: self.proof.salts.concat(),
            proof_nodes: self.proof.nodes.concat(),
            deck: self.proof.deck.as_ref().map(encode_open_deck),
            start: self.start.as_ref().map(encode_start),
        };
        message.encode_to_vec()
    }
}

impl TableRecord {
    /// Encodes the record for storage.
    pub fn encode(&self) -> Vec<u8> {
        let message = pb::TableRecord {
            format: self.format().number,
            origin: Some(encode_origin(&self.origin)),
            event: Some(pb::TableEvent { kind: Some(encode_table_event(&self.event)) }),
            state: Some(encode_table_state(&self.state)),
        };
        message.encode_to_vec()
    }
}

impl WalletRecord {
    /// Encodes the record for storage.
    pub fn encode(&self) -> Vec<u8> {
        let message = pb::WalletRecord {
            format: self.format().number,
            origin: Some(encode_origin(&self.origin)),
            transfer: Some(encode_transfer(&self.transfer)),
            balance: self.balance.units(),
        };
        message.encode_to_vec()
    }
}

fn encode_origin(origin: &Origin) -> pb::Origin {
    pb::Origin {
        at_us: origin.at.0,
        actor: origin.actor.clone(),
        request_id: origin.request_id.clone(),
        request_hash: origin.request_hash.to_vec(),
        trace: origin.trace.clone(),
        caller: origin.caller.clone(),
    }
}

fn encode_start(start: &HandStart) -> pb::HandStart {
    let previous = start.previous_hand;
    pb::HandStart {
        table_id: start.table.0.to_vec(),
        table_seq: start.table_tip.seq.0,
        table_hash: start.table_tip.hash.0.to_vec(),
        previous_hand_hash: if previous == super::Hash::default() { Vec::new() } else { previous.0.to_vec() },
    }
}

fn encode_open_deck(deck: &OpenDeck) -> pb::DeckSecret {
    use pb::deck_secret::{From, Script};
    let from = match deck {
        OpenDeck::Seed(seed) => From::Seed(seed.to_vec()),
        OpenDeck::Script { order, salts_key } => From::Script(Script {
            order: order.iter().map(|card| card.index()).collect(),
            salts_key: salts_key.to_vec(),
        }),
    };
    pb::DeckSecret { from: Some(from) }
}

/// Encodes a table event. Omits some values that the record's state holds, such as new settings and a new player.
fn encode_table_event(event: &TableEvent) -> pb::table_event::Kind {
    use pb::table_event::Kind;
    match event {
        TableEvent::TableCreated => Kind::TableCreated(pb::TableCreated {}),
        TableEvent::SettingsChanged(_) => Kind::SettingsChanged(pb::SettingsChanged {}),
        TableEvent::SeatTaken { seat, chips, sitting_out, .. } => {
            Kind::SeatTaken(pb::SeatTaken { seat: number(*seat), chips: chips.units(), sitting_out: *sitting_out })
        }
        TableEvent::ChipsAdded { seat, chips, .. } => {
            Kind::ChipsAdded(pb::ChipsAdded { seat: number(*seat), chips: chips.units() })
        }
        TableEvent::SeatLeft { seat, player, chips, cause } => {
            let cause = encode_leave_cause(*cause);
            Kind::SeatLeft(pb::SeatLeft { seat: number(*seat), player_id: id(player), chips: chips.units(), cause })
        }
        TableEvent::SatOut { seat, sitting_out } => {
            Kind::SatOut(pb::SatOut { seat: number(*seat), sitting_out: *sitting_out })
        }
        TableEvent::FoundAbsent { seat, hand } => {
            Kind::FoundAbsent(pb::FoundAbsent { seat: number(*seat), hand_number: *hand })
        }
        TableEvent::LeavesAfterHand { seat } => Kind::LeavesAfterHand(pb::LeavesAfterHand { seat: number(*seat) }),
        TableEvent::Removed { seat } => Kind::Removed(pb::Removed { seat: number(*seat) }),
        TableEvent::ConnectionChanged { seat, connected } => {
            Kind::ConnectionChanged(pb::ConnectionChanged { seat: number(*seat), connected: *connected })
        }
        TableEvent::CardKeySet { seat, .. } => Kind::CardKeySet(pb::CardKeySet { seat: number(*seat) }),
        TableEvent::RakeCollected { chips } => Kind::RakeCollected(pb::RakeCollected { chips: chips.units() }),
        TableEvent::DeckOpened { hand, auditor, reason, quiet } => {
            let (auditor, reason) = (auditor.to_string(), reason.to_string());
            Kind::DeckOpened(pb::DeckOpened { hand_number: *hand, auditor, reason, quiet: *quiet })
        }
        TableEvent::TableClosed => Kind::TableClosed(pb::TableClosed {}),
        TableEvent::LeavesAfterPlay { seat, removed } => {
            Kind::LeavesAfterPlay(pb::LeavesAfterPlay { seat: number(*seat), removed: *removed })
        }
        TableEvent::RanOutOfChips { seat } => Kind::RanOutOfChips(pb::RanOutOfChips { seat: number(*seat) }),
        TableEvent::ClosesAfterHand => Kind::ClosesAfterHand(pb::ClosesAfterHand {}),
        TableEvent::CutPledged { seat, .. } => Kind::CutPledged(pb::CutPledged { seat: number(*seat) }),
    }
}

fn encode_leave_cause(cause: LeaveCause) -> Option<pb::seat_left::Cause> {
    use pb::seat_left::Cause;
    match cause {
        LeaveCause::Asked => None,
        LeaveCause::Idle => Some(Cause::Idle(pb::Idle {})),
        LeaveCause::Closed => Some(Cause::Closing(pb::Closing {})),
        LeaveCause::Eliminated { hand, stack } => {
            Some(Cause::Eliminated(pb::Eliminated { hand_number: hand, starting_stack: stack.units() }))
        }
    }
}

fn encode_table_state(state: &TableState) -> pb::TableState {
    let occupant = |(seat, occupant): (Seat, &Option<Occupant>)| {
        let occupant = occupant.as_ref()?;
        Some(pb::Occupant {
            seat: number(seat),
            player_id: id(&occupant.player),
            sitting_out: occupant.sitting_out,
            card_key: encode_key(occupant.card_key.as_ref()),
            first_hand: occupant.first_hand,
            leaving: occupant.leaving,
            removed: occupant.removed,
            disconnected: occupant.disconnected,
            reconnected_at_us: occupant.reconnected_at.0,
            absent_in: occupant.absent_in,
            display_name: encode_name(occupant.name.as_ref()),
            plays_on: occupant.plays_on,
            sat_out_at_us: occupant.sat_out_at.map(|at| at.0),
            ran_out_at_us: occupant.ran_out_at.map(|at| at.0),
            cut_pledge: encode_pledge(occupant.cut_pledge.as_ref().map(|(pledge, _)| pledge)),
            pledged_for_hand: occupant.cut_pledge.as_ref().map_or(0, |(_, hand)| *hand),
        })
    };

    let departure =
        |left: &Departure| pb::Departure { player_id: id(&left.player), chips: left.chips.units(), at_us: left.at.0 };

    pb::TableState {
        settings: Some(encode_table_settings(&state.settings)),
        occupants: state.seats.iter().filter_map(occupant).collect(),
        closed: state.closed,
        closing: state.closing,
        created_at_us: state.created_at.0,
        departures: state.departures.iter().map(departure).collect(),
    }
}

fn encode_table_settings(table: &TableSettings) -> pb::TableSettings {
    pb::TableSettings {
        display_name: table.display_name.to_string(),
        seat_count: i32::from(table.seat_count),
        min_buy_in: table.min_buy_in.units(),
        max_buy_in: table.max_buy_in.map(Chips::units),
        return_window_ms: table.return_window_ms,
        hand: Some(encode_settings(&table.hand)),
        deal_after_ms: table.deal_after_ms,
        currency: table.currency.to_string(),
        tournament: table.tournament.as_deref().map(encode_tournament),
        sit_out_limit_ms: table.sit_out_limit_ms,
        cut_time_ms: table.cut_time_ms,
        self_service: table.self_service,
        guests: table.guests.as_ref().map(|all| pb::Guests { players: all.iter().map(ToString::to_string).collect() }),
    }
}

fn encode_tournament(tournament: &Tournament) -> pb::Tournament {
    let level =
        |level: &Level| pb::Level { stakes: level.stakes.as_ref().map(encode_stakes), length_ms: level.length_ms };
    let stops = tournament.stops();
    pb::Tournament {
        start_us: tournament.start().0,
        levels: tournament.levels().iter().map(level).collect(),
        stops_in_outage: tournament.stops_in_outage(),
        clock_version: stops.version,
        pause_us: stops.pause_time.map(|at| at.0),
        paused_ms: stops.paused_ms,
    }
}

fn encode_transfer(transfer: &Transfer) -> pb::Transfer {
    use pb::transfer::Kind;

    let at_table =
        |table: TableId, seq: Seq, seat: i32| pb::AtTable { table_id: table.0.to_vec(), table_seq: seq.0, seat };
    let player_id = transfer.other_player.as_ref().map_or_default(id);
    let kind = match transfer.kind {
        TransferKind::Deposit => Kind::Deposit(pb::Deposit {}),
        TransferKind::Withdrawal => Kind::Withdrawal(pb::Withdrawal {}),
        TransferKind::BuyIn { table, seq, seat } => Kind::BuyIn(at_table(table, seq, number(seat))),
        TransferKind::CashOut { table, seq, seat } => Kind::CashOut(at_table(table, seq, number(seat))),
        TransferKind::Rake { table, seq } => Kind::Rake(at_table(table, seq, 0)),
        TransferKind::Received(purpose) if purpose.is_from_house_to_player() => {
            Kind::FromHouse(pb::FromHouse { purpose: purpose as i32 })
        }
        TransferKind::Paid(purpose) if purpose.is_from_house_to_player() => {
            Kind::ToPlayer(pb::ToPlayer { purpose: purpose as i32, player_id })
        }
        TransferKind::Received(purpose) => Kind::Received(pb::PaymentSide { purpose: purpose as i32, player_id }),
        TransferKind::Paid(purpose) => Kind::Paid(pb::PaymentSide { purpose: purpose as i32, player_id }),
    };

    pb::Transfer {
        player_id: id(&transfer.player),
        chips: transfer.chips.units(),
        kind: Some(kind),
        currency: transfer.currency.to_string(),
        reference: transfer.reference.as_deref().unwrap_or_default().to_owned(),
    }
}

fn encode_hand_event(event: &Event) -> Kind {
    match event {
        Event::HandOpened(opening) => Kind::HandOpened(encode_opening(opening)),
        Event::AntePosted { seat, amount } => {
            Kind::AntePosted(pb::AntePosted { seat: number(*seat), amount: amount.units() })
        }
        Event::CardDealt { seat, position, card } => Kind::CardDealt(pb::CardDealt {
            seat: number(*seat),
            position: u32::from(*position),
            card: card.map(encode_card),
        }),
        Event::CommonCardDealt { position, card } => Kind::CommonCardDealt(pb::CommonCardDealt {
            position: u32::from(*position),
            card: Some(encode_card(*card)),
        }),
        Event::TimedOut { seat, away } => Kind::TimedOut(pb::TimedOut { seat: number(*seat), away: *away }),
        Event::TimeBankUsed { seat, millis } => {
            Kind::TimeBankUsed(pb::TimeBankUsed { seat: number(*seat), millis: *millis })
        }
        Event::ClockRestarted { seat } => Kind::ClockRestarted(pb::ClockRestarted { seat: number(*seat) }),
        Event::Folded { seat } => Kind::Folded(pb::Folded { seat: number(*seat) }),
        Event::Checked { seat } => Kind::Checked(pb::Checked { seat: number(*seat) }),
        Event::Called { seat, to, all_in } => Kind::Called(encode_wager(*seat, *to, *all_in)),
        Event::BroughtIn { seat, to, all_in } => Kind::BroughtIn(encode_wager(*seat, *to, *all_in)),
        Event::Completed { seat, to, all_in } => Kind::Completed(encode_wager(*seat, *to, *all_in)),
        Event::BetMade { seat, to, all_in } => Kind::BetMade(encode_wager(*seat, *to, *all_in)),
        Event::Raised { seat, to, all_in } => Kind::Raised(encode_wager(*seat, *to, *all_in)),
        Event::ExcessReturned { seat, amount } => {
            Kind::ExcessReturned(pb::ExcessReturned { seat: number(*seat), amount: amount.units() })
        }
        Event::ShowOffered { seat } => Kind::ShowOffered(pb::ShowOffered { seat: number(*seat) }),
        Event::HandShown { seat, cards } => {
            let cards = cards.iter().map(|&(position, card)| encode_shown_card(position, card)).collect();
            Kind::HandShown(pb::HandShown { seat: number(*seat), cards })
        }
        Event::HandMucked { seat } => Kind::HandMucked(pb::HandMucked { seat: number(*seat) }),
        Event::PotAwarded(award) => Kind::PotAwarded(encode_award(award)),
        Event::HandSettled { stacks, rake } => {
            let final_stack =
                |&(seat, chips): &(Seat, Chips)| pb::FinalStack { seat: number(seat), chips: chips.units() };
            Kind::HandSettled(pb::HandSettled { stacks: stacks.iter().map(final_stack).collect(), rake: rake.units() })
        }
        Event::HandVoided { reason } => Kind::HandVoided(pb::HandVoided { reason: reason.to_string() }),
        Event::CutMade { seat, cut, next_pledge } => {
            let next_pledge = encode_pledge(next_pledge.as_ref());
            Kind::CutMade(pb::CutMade { seat: number(*seat), cut: cut.0.to_vec(), next_pledge })
        }
        Event::DeckCut { positions } => Kind::DeckCut(pb::DeckCut { positions: positions.order().to_vec() }),
    }
}

fn encode_opening(opening: &Opening) -> pb::HandOpened {
    let dealt_in = |dealt: &DealtIn| pb::DealtIn {
        seat: number(dealt.seat),
        player_id: id(&dealt.player),
        stack: dealt.stack.units(),
        card_key: encode_key(dealt.card_key.as_ref()),
        display_name: encode_name(dealt.name.as_ref()),
        cut_pledge: encode_pledge(dealt.cut_pledge.as_ref()),
    };

    let time_used = |&(seat, used): &(Seat, TimeUsed)| pb::TimeUsed {
        seat: number(seat),
        bank_ms: used.bank_ms,
        missed_turns: u32::from(used.missed_turns),
    };

    pb::HandOpened {
        number: opening.number,
        rules_revision: opening.rules_revision,
        settings: Some(encode_settings(&opening.settings)),
        dealt_in: opening.dealt_in.iter().map(dealt_in).collect(),
        deck_origin: opening.bond.origin.code(),
        root: opening.bond.root.to_vec(),
        time_used: opening.time_used.iter().map(time_used).collect(),
        currency: opening.currency.to_string(),
        level: opening.level.unwrap_or(0),
        cut_time_ms: opening.cut_time_ms,
    }
}

fn encode_award(award: &Award) -> pb::PotAwarded {
    let share = |&(seat, chips): &(Seat, Chips)| pb::Share { seat: number(seat), chips: chips.units() };
    pb::PotAwarded {
        pot: u32::from(award.pot),
        amount: award.amount.units(),
        rake: award.rake.units(),
        shares: award.shares.iter().map(share).collect(),
    }
}

fn encode_stakes(stakes: &Stakes) -> pb::Stakes {
    pb::Stakes {
        small_bet: stakes.small_bet().units(),
        ante: stakes.ante().units(),
        bring_in: stakes.bring_in().units(),
    }
}

fn encode_settings(settings: &Settings) -> pb::Settings {
    pb::Settings {
        stakes: Some(encode_stakes(&settings.stakes)),
        rules: Some(encode_house_rules(&settings.rules)),
        settle_after_ms: settings.settle_after_ms,
        open_decks: settings.open_decks,
        time_to_act_ms: settings.clock.time_to_act_ms,
        time_bank_ms: settings.clock.time_bank_ms,
        reconnect_ms: settings.clock.reconnect_ms,
        spectator_delay_ms: settings.spectator_delay_ms,
    }
}

fn encode_house_rules(rules: &HouseRules) -> pb::HouseRules {
    pb::HouseRules {
        suit_order: rules.suit_order.code(),
        bring_in_may_fold: rules.bring_in_may_fold,
        fold_without_bet: rules.fold_without_bet,
        max_raises: u32::from(rules.max_raises),
        heads_up_cap: rules.heads_up_cap.code(),
        first_to_show: rules.first_to_show.code(),
        losing_hands: rules.losing_hands.code(),
        open_all_in_hands: rules.open_all_in_hands,
        mucked_hands: rules.mucked_hands.code(),
        odd_chip: rules.odd_chip.code(),
        rake: rules.rake.as_ref().map(encode_rake),
        preset: rules.preset.code(),
    }
}

fn encode_rake(rake: &Rake) -> pb::Rake {
    let caps = (2..).zip(rake.caps());
    let caps = caps.filter_map(|(players, cap)| Some(pb::RakeCap { players, cap: (*cap)?.units() }));
    pb::Rake {
        amount: rake.amount().units(),
        step: rake.step().units(),
        caps: caps.collect(),
        none_on_third_street: rake.none_on_third_street(),
    }
}

fn encode_wager(seat: Seat, to: Chips, all_in: bool) -> pb::Wager {
    pb::Wager { seat: number(seat), to: to.units(), all_in }
}

fn encode_shown_card(position: u8, card: Card) -> pb::ShownCard {
    pb::ShownCard { position: u32::from(position), card: Some(encode_card(card)) }
}

fn encode_key(key: Option<&CardKey>) -> Vec<u8> {
    key.map_or_default(|key| key.bytes().to_vec())
}

fn encode_pledge(pledge: Option<&Pledge>) -> Vec<u8> {
    pledge.map_or_default(|pledge| pledge.bytes().to_vec())
}

fn encode_name(name: Option<&PlayerName>) -> String {
    name.map_or_default(|name| name.as_str().to_owned())
}

fn number(seat: Seat) -> i32 {
    i32::from(seat.number())
}

fn encode_card(card: Card) -> u32 {
    u32::from(card.index())
}

fn id(player: &PlayerId) -> String {
    player.as_str().to_owned()
}
