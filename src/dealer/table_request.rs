//! All commands to a table, and their effects on its present state.

use std::sync::Arc;

use super::cached_table::{CachedTable, HandAt};
use super::context::request_hash;
use super::decks::NextDeck;
use super::{Dealer, DealerError, InvalidFields};
use crate::engine::{
    Action, Chips, Command, Event, PlayerId, Seat, TableCommand, TableEvent, TableSettings, TableState,
};
use crate::record::{Micros, Origin, RequestHash, Seq, TableRecord};
use crate::telemetry::CallDetails;

/// A command to a table.
#[derive(Clone, Debug)]
pub enum TableRequest {
    /// Deal a hand.
    Deal {
        /// The hand's number: the next one of the table.
        hand: u64,
    },
    /// A player's action.
    Act {
        /// The hand's number.
        hand: u64,
        /// The player.
        player: PlayerId,
        /// The action.
        action: Action,
        /// The number of the latest record of the hand that the caller has seen.
        expected_seq: Option<u64>,
    },
    /// The time of the player to act is up. Only the dealer itself asks for this.
    TimeOut {
        /// The hand's number.
        hand: u64,
        /// The last record of the hand. If there is a newer one, somebody has acted, and nobody is timed out.
        seq: Seq,
    },
    /// The player to act gets all their time again (R40). Only the dealer itself asks for this.
    RestartClock {
        /// The hand's number.
        hand: u64,
        /// The last record of the hand, as for a time-out.
        seq: Seq,
    },
    /// Settle the hand: pay its pots.
    Settle {
        /// The hand's number.
        hand: u64,
    },
    /// Void the hand: every player gets their chips back.
    Void {
        /// The hand's number.
        hand: u64,
        /// The reason, for the record.
        reason: Arc<str>,
    },
    /// Change a seat or the settings.
    Table(TableCommand),
    /// Change some of the settings.
    Update(SettingsUpdate),
}

/// A change to some of the settings of a table. The others stay as they are at that moment.
#[derive(Clone)]
pub struct SettingsUpdate {
    /// The request in canonical form. It tells a repeat from another request with the same id.
    pub bytes: Vec<u8>,
    /// Makes the new settings from the present ones, or says which field is wrong.
    pub apply: Arc<NewSettings>,
}

/// Makes new settings from the present ones.
pub type NewSettings = dyn Fn(&TableSettings) -> Result<TableSettings, InvalidFields> + Send + Sync;

impl std::fmt::Debug for SettingsUpdate {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("SettingsUpdate").finish_non_exhaustive()
    }
}

/// The effect of a command.
pub(super) enum Effect {
    /// A new hand.
    Deal(Vec<Event>, Box<NextDeck>),
    /// Events of the latest hand.
    Hand(Vec<Event>),
    /// An event of the table.
    Table(TableEvent),
}

impl TableRequest {
    /// The number of the hand that the request names. The request id counts within that hand.
    pub(super) const fn hand(&self) -> Option<u64> {
        match self {
            TableRequest::Deal { hand }
            | TableRequest::Act { hand, .. }
            | TableRequest::TimeOut { hand, .. }
            | TableRequest::RestartClock { hand, .. }
            | TableRequest::Settle { hand }
            | TableRequest::Void { hand, .. } => Some(*hand),
            TableRequest::Table(_) | TableRequest::Update(_) => None,
        }
    }

    /// Adds the table, the hand and the action to the details of a call.
    pub(super) fn describe(&self, cached: &CachedTable, call: &mut CallDetails) {
        call.table = Some(cached.id.0);
        call.hand = self.hand();
        if let TableRequest::Act { action, .. } = self {
            call.action = Some(action.word());
        }
    }

    /// The hash of the request in canonical form.
    pub(super) fn hash(&self) -> RequestHash {
        match self {
            TableRequest::Deal { hand } => request_hash("Deal", &[&hand.to_be_bytes()]),
            // With another expected_seq it is another action, and not a repeat.
            TableRequest::Act { hand, player, action, expected_seq } => {
                let (player, seq) = (player.as_str().as_bytes(), expected_seq.unwrap_or_default().to_be_bytes());
                request_hash("Act", &[&hand.to_be_bytes(), player, action.word().as_bytes(), &seq])
            }
            TableRequest::TimeOut { hand, seq } => {
                request_hash("TimeOut", &[&hand.to_be_bytes(), &seq.0.to_be_bytes()])
            }
            TableRequest::RestartClock { hand, seq } => {
                request_hash("RestartClock", &[&hand.to_be_bytes(), &seq.0.to_be_bytes()])
            }
            TableRequest::Settle { hand } => request_hash("Settle", &[&hand.to_be_bytes()]),
            TableRequest::Void { hand, reason } => request_hash("VoidHand", &[&hand.to_be_bytes(), reason.as_bytes()]),
            TableRequest::Table(command) => table_hash(command),
            TableRequest::Update(update) => request_hash("UpdateTable", &[&update.bytes]),
        }
    }
}

/// Settings in canonical form: the same bytes as in a record.
pub(super) fn settings_bytes(settings: &TableSettings) -> Vec<u8> {
    let state = TableState::new(settings.clone(), Micros(0));
    TableRecord { origin: Origin::default(), event: TableEvent::TableCreated, state }.encode()
}

fn table_hash(command: &TableCommand) -> RequestHash {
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
        TableCommand::OpenDeck { hand, auditor, reason } => {
            request_hash("OpenDeck", &[&hand.to_be_bytes(), auditor.as_bytes(), reason.as_bytes()])
        }
        TableCommand::Close => request_hash("CloseTable", &[]),
    }
}

impl Dealer {
    /// Decides the effect of a command on the table's present state. This changes nothing yet. `None` if everything is
    /// already as requested.
    pub(super) async fn decide(
        &self,
        cached: &CachedTable,
        request: &TableRequest,
    ) -> Result<Option<Effect>, DealerError> {
        let table = &cached.table;
        let of_hand = |events: Vec<Event>| (!events.is_empty()).then_some(Effect::Hand(events));
        Ok(match request {
            TableRequest::Deal { hand } => {
                // Check this first, so that a refused command uses no random numbers.
                table.ready_to_deal(*hand)?;
                let next = self.next_deck(cached.id, *hand)?;
                Some(Effect::Deal(table.deal(*hand, &next.deck.deck, next.bond)?, Box::new(next)))
            }
            TableRequest::Act { hand, player, action, expected_seq } => {
                let latest = to_act(cached, *hand)?;
                if let Some(expected) = expected_seq {
                    // A clock that began anew does not count.
                    self.check_seq(cached, Seq(*expected), latest.cached.log.acted)?;
                }
                let seat = latest.hand.seat_of(player).ok_or(DealerError::NotInHand)?;
                let command = Command::Act { seat, action: *action, to: None };
                Some(Effect::Hand(self.play_on(cached, latest, &command).await?))
            }
            TableRequest::TimeOut { hand, seq } => {
                let latest = to_act(cached, *hand)?;
                self.check_seq(cached, *seq, latest.cached.log.tip.seq)?;
                // The request may have waited for others at this table. If an action that came in time has failed
                // meanwhile, the player can repeat it.
                if !latest.hand.waits_for().is_some_and(|seat| table.is_absent(seat))
                    && !self.was_reachable(cached, self.now())
                {
                    return Err(DealerError::Busy);
                }
                Some(Effect::Hand(self.play_on(cached, latest, &Command::TimeOut).await?))
            }
            TableRequest::RestartClock { hand, seq } => {
                let latest = to_act(cached, *hand)?;
                self.check_seq(cached, *seq, latest.cached.log.tip.seq)?;
                of_hand(table.end(*hand, &Command::RestartClock)?)
            }
            TableRequest::Settle { hand } => of_hand(table.end(*hand, &Command::Settle)?),
            TableRequest::Void { hand, reason } => {
                of_hand(table.end(*hand, &Command::Void { reason: Arc::clone(reason) })?)
            }
            TableRequest::Update(update) => {
                let settings = (update.apply)(&table.state().settings).map_err(DealerError::Invalid)?;
                table.decide(&TableCommand::ChangeSettings(settings), self.now())?.map(Effect::Table)
            }
            TableRequest::Table(command) => {
                let event = table.decide(command, self.now())?;
                // If the deck cannot be loaded, do not record that it was opened.
                if let TableCommand::OpenDeck { hand, .. } = command {
                    self.ended_deck(cached, *hand).await?;
                }
                event.map(Effect::Table)
            }
        })
    }

    /// Checks that nobody has acted since the caller has seen the hand. `oldest` is the first record that counts as the
    /// present state.
    fn check_seq(&self, cached: &CachedTable, expected: Seq, oldest: Seq) -> Result<(), DealerError> {
        let latest = cached.latest();
        let tip = latest.map_or(Seq(0), |latest| latest.cached.log.tip.seq);
        if (oldest..=tip).contains(&expected) {
            return Ok(());
        }
        let turn = latest.and_then(|latest| latest.turn(self.turn_clock(cached))).map(Box::new);
        Err(DealerError::HandChanged { expected: expected.0, latest: tip.0, turn })
    }

    /// What an action or a time-out leads to, and what the player has used of the time bank for it.
    async fn play_on(
        &self,
        cached: &CachedTable,
        latest: HandAt<'_>,
        command: &Command,
    ) -> Result<Vec<Event>, DealerError> {
        let deck = self.deck_of(latest).await?;
        let mut events = cached.table.play(&deck.deck, latest.hand.number(), command)?;
        if cached.has_clock() {
            let now = self.now();
            // A time-out was decided before. It may have waited since, and must not give the time bank back.
            let is_timed_out = *command == Command::TimeOut
                && !latest.hand.waits_for().is_some_and(|seat| cached.table.is_absent(seat));
            let used = cached.time_bank_used(now).filter(|_| {
                if is_timed_out {
                    self.was_reachable(cached, now)
                } else {
                    self.could_act(cached, now, self.timers.queued(cached.id))
                }
            });
            events.splice(0..0, used);
        }
        Ok(events)
    }
}

/// The hand with this number, if a player must act in it.
fn to_act(cached: &CachedTable, hand: u64) -> Result<HandAt<'_>, DealerError> {
    cached.table.check_number(hand)?;
    let latest = cached.latest().ok_or(DealerError::HandArchived { table: cached.id, hand })?;
    latest.hand.to_act()?;
    Ok(latest)
}
