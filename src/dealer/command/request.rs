//! Defines the commands to a table and their effects, and computes their request hashes.

use std::sync::Arc;

use crate::dealer::error::InvalidFields;
use crate::dealer::state::NextDeck;
use crate::engine::{
    Action, Chips, Cut, Event, PlayerId, PlayerName, Pledge, Seat, TableCommand, TableEvent, TableSettings, TableState,
};
use crate::ledger::TableId;
use crate::record::{Micros, Origin, RequestHash, Seq, TableRecord, request_hash};
use crate::telemetry::CallDetails;

/// A command to a table.
#[derive(Clone, Debug)]
pub enum TableRequest {
    /// Deal a hand.
    Deal {
        /// The hand's number, which must be the table's next one.
        hand: u64,
    },
    /// A player's action.
    Act {
        /// The hand's number.
        hand: u64,
        /// The ID of the acting player.
        player: PlayerId,
        /// The action to perform.
        action: Action,
        /// The sequence number of the last record of the hand that the caller has seen.
        expected_seq: Option<u64>,
    },
    /// Time out the player to act. Only the dealer itself may request this.
    TimeOut {
        /// The hand's number.
        hand: u64,
        /// The hand's last record when the time-out was scheduled. If the hand has a newer record, no player is timed
        /// out.
        seq: Seq,
    },
    /// Restart the clock of the player to act (R40). Only the dealer itself may request this.
    RestartClock {
        /// The hand's number.
        hand: u64,
        /// The hand's last record when the restart was scheduled. If the hand has a newer record, the clock is not
        /// restarted.
        seq: Seq,
    },
    /// Settle the hand by paying out its pots.
    Settle {
        /// The hand's number.
        hand: u64,
    },
    /// Void the hand, and return every player's chips.
    Void {
        /// The hand's number.
        hand: u64,
        /// The reason for voiding the hand, which is stored in the record.
        reason: Arc<str>,
    },
    /// Change a seat or the settings.
    Table(TableCommand),
    /// Change some of the settings.
    Update(SettingsUpdate),
    /// A player's cut.
    Cut {
        /// The hand's number.
        hand: u64,
        /// The ID of the player who cuts.
        player: PlayerId,
        /// The cut that the player pledged.
        cut: Cut,
        /// The player's pledge for the next hand.
        next_pledge: Option<Pledge>,
    },
    /// End the wait for cuts at its deadline. Only the dealer itself may request this.
    EndCut {
        /// The hand's number.
        hand: u64,
    },
    /// Like [`TableRequest::Deal`], but also allowed while a tournament is paused.
    DealInPause {
        /// The hand's number, which must be the table's next one.
        hand: u64,
    },
}

/// A partial update of a table's settings. The other settings keep their current values.
#[derive(Clone)]
pub struct SettingsUpdate {
    /// The request in canonical form, used to distinguish a retry from a different request with the same ID.
    pub bytes: Vec<u8>,
    /// Computes the new settings from the current ones, or returns the invalid fields.
    pub apply: Arc<NewSettings>,
}

/// A function that computes new settings from the current ones.
pub type NewSettings = dyn Fn(&TableSettings) -> Result<TableSettings, InvalidFields> + Send + Sync;

impl std::fmt::Debug for SettingsUpdate {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("SettingsUpdate").finish_non_exhaustive()
    }
}

impl TableRequest {
    /// Returns the number of the hand that the request specifies. The request ID is scoped to that hand.
    pub(super) const fn hand(&self) -> Option<u64> {
        match self {
            TableRequest::Deal { hand }
            | TableRequest::DealInPause { hand }
            | TableRequest::Act { hand, .. }
            | TableRequest::TimeOut { hand, .. }
            | TableRequest::RestartClock { hand, .. }
            | TableRequest::Cut { hand, .. }
            | TableRequest::EndCut { hand }
            | TableRequest::Settle { hand }
            | TableRequest::Void { hand, .. } => Some(*hand),
            TableRequest::Table(_) | TableRequest::Update(_) => None,
        }
    }

    pub(super) const fn is_deal(&self) -> bool {
        matches!(self, TableRequest::Deal { .. } | TableRequest::DealInPause { .. })
    }

    pub(super) const fn changes_settings(&self) -> bool {
        matches!(self, TableRequest::Update(_) | TableRequest::Table(TableCommand::ChangeSettings(_)))
    }

    /// Adds the request's table, hand and action to the call's telemetry.
    pub(super) fn add_to_call_details(&self, table: TableId, call: &mut CallDetails) {
        call.table = Some(table.0);
        call.hand = self.hand();
        if let TableRequest::Act { action, .. } = self {
            call.action = Some(action.word());
        }
    }

    /// Hashes the request in canonical form.
    pub(super) fn hash(&self) -> RequestHash {
        match self {
            TableRequest::Deal { hand } => request_hash("Deal", &[&hand.to_be_bytes()]),
            TableRequest::DealInPause { hand } => request_hash("DealInPause", &[&hand.to_be_bytes()]),
            // An action with a different `expected_seq` is a new request, not a retry.
            TableRequest::Act { hand, player, action, expected_seq } => {
                let player = player.as_str().as_bytes();
                let seq = expected_seq.unwrap_or_default().to_be_bytes();
                request_hash("Act", &[&hand.to_be_bytes(), player, action.word().as_bytes(), &seq])
            }
            TableRequest::TimeOut { hand, seq } => {
                request_hash("TimeOut", &[&hand.to_be_bytes(), &seq.0.to_be_bytes()])
            }
            TableRequest::RestartClock { hand, seq } => {
                request_hash("RestartClock", &[&hand.to_be_bytes(), &seq.0.to_be_bytes()])
            }
            TableRequest::Cut { hand, player, cut, next_pledge } => {
                let next = next_pledge.as_ref().map_or(&[][..], |pledge| pledge.bytes());
                request_hash("Cut", &[&hand.to_be_bytes(), player.as_str().as_bytes(), &cut.0, next])
            }
            TableRequest::EndCut { hand } => request_hash("EndCut", &[&hand.to_be_bytes()]),
            TableRequest::Settle { hand } => request_hash("Settle", &[&hand.to_be_bytes()]),
            TableRequest::Void { hand, reason } => request_hash("VoidHand", &[&hand.to_be_bytes(), reason.as_bytes()]),
            TableRequest::Table(command) => hash_table_command(command),
            TableRequest::Update(update) => request_hash("UpdateTable", &[&update.bytes]),
        }
    }
}

/// Encodes settings in canonical form, using the same bytes as a record.
pub(super) fn settings_bytes(settings: &TableSettings) -> Vec<u8> {
    let state = TableState::new(settings.clone(), Micros(0));
    TableRecord { origin: Origin::default(), event: TableEvent::TableCreated, state }.encode()
}

fn hash_table_command(command: &TableCommand) -> RequestHash {
    let chips_bytes = |chips: &Chips| chips.units().to_be_bytes();
    match command {
        TableCommand::ChangeSettings(settings) => request_hash("ChangeSettings", &[&settings_bytes(settings)]),
        TableCommand::TakeSeat { seat, player, chips } => {
            let seat = [seat.map_or(0, Seat::number)];
            request_hash("TakeSeat", &[&seat, player.as_str().as_bytes(), &chips_bytes(chips)])
        }
        TableCommand::SetCardKey { player, card_key } => {
            let key = card_key.as_ref().map_or(&[][..], |key| &key.bytes()[..]);
            request_hash("SetCardKey", &[player.as_str().as_bytes(), key])
        }
        TableCommand::PledgeCut { player, pledge } => {
            request_hash("PledgeCut", &[player.as_str().as_bytes(), pledge.bytes()])
        }
        TableCommand::AddChips { player, chips } => {
            request_hash("AddChips", &[player.as_str().as_bytes(), &chips_bytes(chips)])
        }
        TableCommand::LeaveSeat { player, after_hand } => {
            request_hash("LeaveSeat", &[player.as_str().as_bytes(), &[u8::from(*after_hand)]])
        }
        TableCommand::FreeSeat { seat } => request_hash("FreeSeat", &[&[seat.number()]]),
        TableCommand::SitOutAbsent { seat } => request_hash("SitOutAbsent", &[&[seat.number()]]),
        TableCommand::SetConnected { player, connected } => {
            request_hash("SetConnected", &[player.as_str().as_bytes(), &[u8::from(*connected)]])
        }
        TableCommand::SetSittingOut { player, sitting_out } => {
            request_hash("SetSittingOut", &[player.as_str().as_bytes(), &[u8::from(*sitting_out)]])
        }
        TableCommand::CollectRake => request_hash("CollectRake", &[]),
        TableCommand::OpenDeck { hand, auditor, reason, quiet } => request_hash(
            if *quiet { "OpenDeckQuietly" } else { "OpenDeck" },
            &[&hand.to_be_bytes(), auditor.as_bytes(), reason.as_bytes()],
        ),
        TableCommand::Close => request_hash("CloseTable", &[]),
        TableCommand::TakeSeatAs { seat, player, chips, name } => {
            let seat = [seat.map_or(0, Seat::number)];
            let name = name.as_str().as_bytes();
            request_hash("TakeSeat", &[&seat, player.as_str().as_bytes(), &chips_bytes(chips), name])
        }
        TableCommand::TakeSeatSittingOut { seat, player, chips, name } => {
            let seat = [seat.map_or(0, Seat::number)];
            let name = name.as_ref().map_or("", PlayerName::as_str).as_bytes();
            request_hash("TakeSeatSittingOut", &[&seat, player.as_str().as_bytes(), &chips_bytes(chips), name])
        }
        TableCommand::LeaveAfterPlay { player } => request_hash("LeaveAfterPlay", &[player.as_str().as_bytes()]),
        TableCommand::AskToLeaveAfterPlay { player } => {
            request_hash("AskToLeaveAfterPlay", &[player.as_str().as_bytes()])
        }
        TableCommand::Suspend { player } => request_hash("Suspend", &[player.as_str().as_bytes()]),
        TableCommand::NoteNoChips { seat } => request_hash("NoteNoChips", &[&[seat.number()]]),
        TableCommand::CloseAfterHand => request_hash("CloseAfterHand", &[]),
    }
}

/// The events that a command causes, grouped by the kind of commit that stores them.
pub(super) enum Effect {
    /// The events and the deck of a new hand.
    Deal(Vec<Event>, Box<NextDeck>),
    /// Events to add to the latest hand.
    Hand(Vec<Event>),
    /// An event that affects the table rather than a hand.
    Table(TableEvent),
}
