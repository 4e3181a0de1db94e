//! The cutting program's state machine. For each message, it runs the five steps in `docs/audit/cut-format.md`. It
//! receives randomness as an argument, and returns its effects as values.

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::ops::RangeInclusive;

use uuid::Uuid;

use super::notice::Notice;
use crate::engine::{Cut, PlayerId, Pledge, Seat};
use crate::evidence::receipts::{Receipt, ReceiptKind, Receipts};
use crate::fairness::pledge_of;
use crate::ledger::{HandId, TableId};
use crate::pb;
use crate::record::Hash;

const MAX_UNUSED_CUTS: usize = 8;
/// The maximum number of hands that one message may skip. Each skipped hand gets a receipt.
pub(super) const MAX_NOT_SHOWN: usize = 10_000;

/// The effects of one message. The caller must apply them in the order of the fields.
#[derive(Default)]
pub struct Effects {
    /// The receipts to append, each ending in LF. They must be on disk before `call` is sent.
    pub lines: String,
    /// The call to send, which supersedes any call still in flight.
    pub call: Option<CutterCall>,
    pub notices: Vec<Notice>,
    pub end: Option<StopReason>,
}

pub enum CutterCall {
    Pledge(Pledge),
    Cut { hand: HandId, number: u64, cut: Cut, next_pledge: Pledge },
}

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum StopReason {
    TableClosed,
    TooManyNotShown,
}

/// The state machine that cuts decks for one player at one table.
pub struct Cutter {
    pub(super) table: TableId,
    pub(super) player: PlayerId,
    saved: ReceiptIndex,
    /// The pledged cuts that have not been sent yet, oldest first.
    unused: VecDeque<(Pledge, Cut)>,
    /// The pledge of the latest cut that was sent.
    sent_pledge: Option<Pledge>,
    /// The highest hand number reported by the previous message.
    latest_hand: u64,
    has_watched: bool,
    /// The range of uncounted hands that has yet to be saved. Its receipt normally copies the hand number of an earlier
    /// receipt, so the range waits here until the file has one.
    not_counted: Option<(u64, u64)>,
    session: SeatSession,
    /// The reason why the player cannot cut, as last reported to them. `None` if they can cut.
    obstacle: Option<Notice>,
}

/// The state that is reset when the player leaves their seat.
#[derive(Default)]
struct SeatSession {
    seat: Option<Seat>,
    /// Whether the player is sitting out. Always false at a tournament table.
    is_sitting_out: bool,
    /// The hand numbers for which `PledgeCut` was called.
    pledged: BTreeSet<u64>,
    /// Whether the latest `PledgeCut` has yet to appear in the table's state.
    is_unconfirmed: bool,
    last_cut: Option<u64>,
    /// The hand number of the latest `OtherPledge` warning.
    warned_hand: Option<u64>,
}

impl Cutter {
    /// Creates a cutter with no saved receipts.
    pub fn new(table: TableId, player: PlayerId) -> Cutter {
        let saved = ReceiptIndex::default();
        let session = SeatSession::default();
        Cutter {
            table,
            player,
            saved,
            unused: VecDeque::new(),
            sent_pledge: None,
            latest_hand: 0,
            has_watched: false,
            not_counted: None,
            session,
            obstacle: None,
        }
    }

    /// Loads this player's receipts for this table from the text of a receipts file.
    ///
    /// # Errors
    /// Reports the first line that is not a receipt. Lines that a crash left incomplete are ignored.
    pub fn load_receipts(&mut self, file: &str) -> Result<(), String> {
        let mut receipts = Receipts::default();
        receipts.add_file(file)?;
        for receipt in receipts.all().filter(|it| it.table == self.table && it.player == self.player) {
            self.saved.add(receipt);
        }
        Ok(())
    }

    /// Processes one message of the table's stream, and returns the effects. `fresh` must be newly generated random
    /// bytes.
    pub fn handle_message(&mut self, message: &pb::WatchTableResponse, fresh: Cut) -> Effects {
        let mut effects = Effects::default();
        let Some(table) = &message.table else { return effects };

        // Note what the previous message left behind, before this one overwrites it.
        let is_first_message = !self.has_watched;
        let seat_sat_out_before = if self.session.is_sitting_out { self.session.seat } else { None };

        let hand = table.hand.as_ref().and_then(|hand| ShownHand::from_message(hand, &self.player));
        let new_hand_numbers = self.advance_latest_hand(table);
        self.has_watched = true;

        self.record_skipped_hands(new_hand_numbers.clone(), hand.as_ref(), &mut effects);
        if effects.end.is_some() {
            return effects;
        }

        let own = table.players.iter().find(|seated| seated.player_id == self.player.as_str());
        self.update_session(table, own, &message.events);

        if let Some(hand) = &hand {
            effects.call = self.cut_if_awaited(hand, fresh, &mut effects);
            self.record_shown_hand(hand, &mut effects);
        }
        if !is_first_message {
            self.record_hands_without_receipt(new_hand_numbers, hand.as_ref(), seat_sat_out_before, &mut effects);
        }
        if table.status() == pb::TableStatus::Closed {
            return Effects { end: Some(StopReason::TableClosed), ..effects };
        }

        self.update_obstacle(table, &mut effects);

        // Do not pledge while our `Cut` call is pending, because it carries the next pledge. This also ensures that
        // `fresh` is used at most once.
        let is_cutting = hand.is_some_and(|hand| self.is_sent_cut_awaited(&hand));
        if let Some(own) = own
            && self.obstacle.is_none()
            && !is_cutting
        {
            let next_hand = decode_hand_number(table.next_hand_number);
            self.pledge_if_needed(next_hand, &own.cut_pledge, fresh, &mut effects);
        }

        effects
    }

    /// Updates `latest_hand`, and returns the numbers of the hands that were dealt since the previous message.
    fn advance_latest_hand(&mut self, table: &pb::Table) -> RangeInclusive<u64> {
        let shown_number = table.hand.as_ref().map_or(0, |hand| hand.hand_number);
        let latest_number = decode_hand_number(shown_number.max(table.next_hand_number.saturating_sub(1)));
        let new_hand_numbers = self.latest_hand + 1..=latest_number;
        self.latest_hand = latest_number;
        new_hand_numbers
    }

    /// Starts a new session if the player's seat has changed, and records whether they are sitting out.
    fn update_session(&mut self, table: &pb::Table, own: Option<&pb::TablePlayer>, events: &[pb::GameEvent]) {
        let seat = own.and_then(|own| decode_seat(own.seat));
        // A single message can cover the player both leaving and sitting down again.
        let mut own_events = events.iter().filter(|event| event.player_id == self.player.as_str());
        if seat != self.session.seat || own_events.any(|event| event.r#type() == pb::GameEventType::SeatLeft) {
            self.session = SeatSession { seat, ..SeatSession::default() };
        }
        self.session.is_sitting_out = own.is_some_and(|own| own.sitting_out) && is_cash_table(table);
    }

    /// Tells the player why they cannot cut, but only when the reason changes.
    fn update_obstacle(&mut self, table: &pb::Table, effects: &mut Effects) {
        let obstacle = if has_cut_time(table) {
            self.session.seat.is_none().then_some(Notice::NoSeat)
        } else {
            Some(Notice::NoCutTime)
        };
        if obstacle != self.obstacle {
            effects.notices.extend(obstacle.clone());
            self.obstacle = obstacle;
        }
    }

    fn is_sent_cut_awaited(&self, hand: &ShownHand<'_>) -> bool {
        self.sent_pledge.as_ref().is_some_and(|sent| hand.awaited == Some(&sent.bytes()[..]))
    }

    /// Saves a receipt for each hand that the house skipped while the player was seated and not sitting out (step 1).
    fn record_skipped_hands(
        &mut self,
        new_hand_numbers: RangeInclusive<u64>,
        hand: Option<&ShownHand<'_>>,
        effects: &mut Effects,
    ) {
        let Some(seat) = self.session.seat else { return };
        let new_hand_without_player =
            hand.filter(|hand| hand.seat.is_none() && new_hand_numbers.contains(&hand.number));
        let not_dealt_in = new_hand_without_player.map(|hand| Notice::NotDealtIn(hand.number));
        if self.session.is_sitting_out {
            effects.notices.extend(not_dealt_in);
            return;
        }

        let is_known = |number: &u64| {
            hand.is_some_and(|shown_hand| shown_hand.number == *number) || self.saved.numbers.contains(number)
        };
        let mut missing = new_hand_numbers.filter(|number| !is_known(number));
        let skipped: Vec<u64> = missing.by_ref().take(MAX_NOT_SHOWN).collect();
        let exceeds_limit = missing.next().is_some();
        effects.end = exceeds_limit.then_some(StopReason::TooManyNotShown);

        let consecutive_runs = skipped.chunk_by(|a, b| a + 1 == *b);
        effects.notices.extend(consecutive_runs.map(|run| Notice::NotShown(run[0], run[run.len() - 1])));
        effects.notices.extend(not_dealt_in);

        for number in skipped {
            self.save_receipt(number, seat, ReceiptKind::NotShown, effects);
        }
    }

    /// Saves a receipt and returns the `Cut` call, if the hand awaits one of our unused cuts and no hand with its
    /// number has been cut yet (step 2).
    fn cut_if_awaited(&mut self, hand: &ShownHand<'_>, fresh: Cut, effects: &mut Effects) -> Option<CutterCall> {
        let number = hand.number;
        let seat = hand.seat?;
        let opening = hand.opening?;
        let index = self.find_unused_cut(hand.awaited?)?;
        if self.saved.cut_numbers.contains(&number) {
            return None;
        }

        let (pledge, cut) = self.unused.remove(index)?;
        self.save_receipt(number, seat, ReceiptKind::Cut(hand.id, opening, pledge.clone()), effects);
        self.sent_pledge = Some(pledge);
        self.session.last_cut = Some(number);
        self.session.is_unconfirmed = false;
        effects.notices.push(Notice::Cutting(number));
        Some(CutterCall::Cut { hand: hand.id, number, cut, next_pledge: self.store_unused_cut(fresh) })
    }

    /// Saves a receipt if the player is dealt into a hand that this program did not cut, or if the house shows a second
    /// opening hash for a hand that it did cut (step 3). Does nothing directly after a cut.
    fn record_shown_hand(&mut self, hand: &ShownHand<'_>, effects: &mut Effects) {
        let ShownHand { id, number, .. } = *hand;
        if let Some(seat) = hand.seat.filter(|seat| !self.saved.hands.contains(&(number, id, *seat))) {
            self.save_receipt(number, seat, ReceiptKind::Hand(id), effects);
            effects.notices.push(match hand.awaited {
                _ if self.saved.cut_numbers.contains(&number) => Notice::Replaced(number),
                Some(_) => Notice::UnknownCut(number),
                None => Notice::NotAwaited(number),
            });
        }
        if let Some(&(number, seat)) = self.saved.cuts.get(&id)
            && let Some(other) = hand.opening.filter(|opening| !self.saved.openings.contains(&(id, opening.0)))
        {
            self.save_receipt(number, seat, ReceiptKind::OtherOpening(id, other), effects);
            effects.notices.push(Notice::SecondOpening(number));
        }
    }

    /// Saves the range of new hands that have no receipt (step 4). `sat_out_seat` is the player's seat if the previous
    /// message showed them sitting out.
    fn record_hands_without_receipt(
        &mut self,
        new_hand_numbers: RangeInclusive<u64>,
        hand: Option<&ShownHand<'_>>,
        sat_out_seat: Option<Seat>,
        effects: &mut Effects,
    ) {
        // The range's receipt repeats the hand number and seat of the last receipt, so that a verifier without support
        // for ranges counts no extra hand. Until there is one to repeat, the range waits in `not_counted`.
        let mut save_under = self.saved.last;

        let mut missing = new_hand_numbers.filter(|number| !self.saved.numbers.contains(number));
        if let Some(first) = missing.next() {
            let last = missing.next_back().unwrap_or(first);
            self.extend_pending_range(first, last);

            let was_shown = first == last && hand.is_some_and(|hand| hand.number == first);
            if !was_shown && let Some(seat) = sat_out_seat {
                effects.notices.push(Notice::NotCounted(first, last));
                // These hands must not wait for the file's first receipt, so fall back on their own number.
                save_under = save_under.or(Some((first, seat)));
            }
        }

        if let Some((number, seat)) = save_under {
            self.save_pending_range(number, seat, effects);
        }
    }

    fn extend_pending_range(&mut self, first: u64, last: u64) {
        let (pending_first, pending_last) = self.not_counted.unwrap_or((first, last));
        self.not_counted = Some((pending_first.min(first), pending_last.max(last)));
    }

    fn save_pending_range(&mut self, number: u64, seat: Seat, effects: &mut Effects) {
        if let Some((first, last)) = self.not_counted.take() {
            self.save_receipt(number, seat, ReceiptKind::NotCounted(first, last), effects);
        }
    }

    /// Pledges a new cut if one is needed (step 5). `held` is the pledge that the table shows for hand number `next`.
    fn pledge_if_needed(&mut self, next: u64, held: &[u8], fresh: Cut, effects: &mut Effects) {
        if self.find_unused_cut(held).is_some() {
            if self.session.is_unconfirmed {
                self.session.is_unconfirmed = false;
                effects.notices.push(Notice::Ready(next));
            }
            return;
        }
        if self.saved.cut_numbers.contains(&next) {
            return;
        }

        if !held.is_empty() && self.session.warned_hand.replace(next) != Some(next) {
            effects.notices.push(Notice::OtherPledge(next));
        }
        if self.session.pledged.insert(next) {
            let lost_with = self.session.last_cut.filter(|last| held.is_empty() && last + 1 == next);
            effects.notices.extend(lost_with.map(Notice::PledgeMissing));
            effects.call = Some(CutterCall::Pledge(self.store_unused_cut(fresh)));
            self.session.is_unconfirmed = true;
        }
    }

    fn find_unused_cut(&self, pledge: &[u8]) -> Option<usize> {
        self.unused.iter().position(|(own, _)| own.bytes() == pledge)
    }

    fn store_unused_cut(&mut self, cut: Cut) -> Pledge {
        if self.unused.len() == MAX_UNUSED_CUTS {
            self.unused.pop_front();
        }
        let pledge = pledge_of(&cut);
        self.unused.push_back((pledge.clone(), cut));
        pledge
    }

    fn save_receipt(&mut self, number: u64, seat: Seat, seen: ReceiptKind, effects: &mut Effects) {
        let receipt = Receipt { table: self.table, number, player: self.player.clone(), seat, kind: seen };
        self.saved.add(&receipt);
        effects.lines += &receipt.to_string();
        effects.lines.push('\n');
    }
}

#[derive(Default)]
pub(super) struct ReceiptIndex {
    pub numbers: BTreeSet<u64>,
    pub hands: BTreeSet<(u64, HandId, Seat)>,
    /// Every hand ID and opening hash in the receipts. A hand appears again if the house showed a different hash for
    /// it.
    pub openings: BTreeSet<(HandId, [u8; 32])>,
    pub cut_numbers: BTreeSet<u64>,
    /// The hand number and seat of each hand that was cut.
    pub cuts: BTreeMap<HandId, (u64, Seat)>,
    /// The hand number and seat of the most recently added line.
    pub last: Option<(u64, Seat)>,
}

impl ReceiptIndex {
    pub fn add(&mut self, receipt: &Receipt) {
        self.last = Some((receipt.number, receipt.seat));
        if !matches!(receipt.kind, ReceiptKind::NotCounted(..)) {
            self.numbers.insert(receipt.number);
        }
        let Some(id) = receipt.hand() else { return };
        self.hands.insert((receipt.number, id, receipt.seat));
        self.openings.extend(receipt.opening().map(|opening| (id, opening.0)));
        if receipt.pledge().is_some() {
            self.cut_numbers.insert(receipt.number);
            self.cuts.insert(id, (receipt.number, receipt.seat));
        }
    }
}

/// A hand as the house showed it, validated so that its fields can go into a receipt.
pub(super) struct ShownHand<'a> {
    pub id: HandId,
    pub number: u64,
    /// The player's seat, if they are dealt in.
    pub seat: Option<Seat>,
    /// The hash of the hand's first record. Set only while the hand is waiting for cuts.
    pub opening: Option<Hash>,
    /// The pledge of the player's seat. Set only while the hand is waiting for that seat's cut.
    pub awaited: Option<&'a [u8]>,
}

impl<'a> ShownHand<'a> {
    fn from_message(hand: &'a pb::Hand, player: &PlayerId) -> Option<ShownHand<'a>> {
        let id = Uuid::try_parse(&hand.hand_id).ok().filter(|id| id.to_string() == hand.hand_id)?;
        let own = hand.players.iter().find(|dealt| dealt.player_id == player.as_str()).map(|dealt| dealt.seat);
        let awaited = hand.cut.iter().flat_map(|wait| &wait.awaited).find(|awaited| Some(awaited.seat) == own);
        let opening = hand.cut.as_ref().map(|wait| wait.opening.as_slice().try_into().map(Hash));
        Some(ShownHand {
            id: HandId(id.into_bytes()),
            number: Some(decode_hand_number(hand.hand_number)).filter(|number| *number > 0)?,
            seat: own.map_or(Some(None), |own| decode_seat(own).map(Some))?,
            opening: opening.transpose().ok()?,
            awaited: awaited.map(|awaited| awaited.pledge.as_slice()),
        })
    }
}

/// Converts a hand number from a message. A negative number becomes 0, which means no hand.
fn decode_hand_number(shown: i32) -> u64 {
    shown.try_into().unwrap_or(0)
}

pub(super) fn decode_seat(shown: i32) -> Option<Seat> {
    Seat::new(shown.try_into().ok()?)
}

/// Returns whether this is a cash table. This matters because only a tournament table deals cards to players who are
/// sitting out (R42).
fn is_cash_table(table: &pb::Table) -> bool {
    table.level.is_none() && table.settings.as_ref().is_none_or(|settings| settings.tournament.is_none())
}

pub(crate) fn has_cut_time(table: &pb::Table) -> bool {
    table
        .settings
        .as_ref()
        .and_then(|settings| settings.cut_time)
        .is_some_and(|time| time.seconds > 0 || time.nanos > 0)
}
