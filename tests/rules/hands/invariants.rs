//! The invariants that every script checks after each request and each event.

use razz_dealer::internal::engine::{Action, Chips, Event, Outcome, Seat, TableChips, TableCommand, Viewer};

use super::request::Request;
use super::runner::Runner;

impl Runner {
    /// Checks that an open hand leaves the table's chips unchanged, and that a finished hand pays each player what the
    /// view shows.
    pub(super) fn check_chips_move_only_at_end(&self, before: &TableChips) -> Result<(), String> {
        let hand = self.hand();
        let after = self.table.chips();
        if hand.is_open() {
            return if after == before { Ok(()) } else { Err(format!("{before:?} became {after:?}")) };
        }

        let seats = self.view(&Viewer::Public).seats;
        let brought = |seat| hand.player(seat).map_or(Chips::ZERO, |player| player.brought);
        let wrong = seats
            .iter()
            .find(|view| before.seats[view.seat] - brought(view.seat) + view.stack != after.seats[view.seat]);
        wrong.map_or(Ok(()), |view| Err(format!("seat {} is shown to end with {}", view.seat, view.stack)))
    }

    pub(super) fn check_chips_conserved(&self) -> Result<(), String> {
        let hand = self.hand();
        let chips = self.table.chips();
        let in_front: Chips = Seat::all().map(|seat| self.table.chips_in_front(seat)).sum();
        let put_in: Chips = hand.players().map(|(_, player)| player.put_in).sum();
        let counted = in_front + if hand.is_open() { put_in } else { Chips::ZERO } + self.raked;
        if (counted, chips.total(), chips.rake) != (self.brought, self.brought, self.raked) {
            return Err(format!("{} chips came to the table, {counted} are there: {chips:?}", self.brought));
        }

        let ended: Chips = hand.stacks().into_iter().map(|(_, stack)| stack).sum();
        let came: Chips = hand.players().map(|(_, player)| player.brought).sum();
        let taken = if hand.outcome() == Some(&Outcome::Settled) { hand.rake_taken() } else { Chips::ZERO };
        if hand.outcome().is_some() && ended + taken != came {
            return Err(format!("the hand's players came with {came} and end with {ended} after a rake of {taken}"));
        }

        for award in hand.awards() {
            let paid: Chips = award.shares.iter().map(|share| share.1).sum();
            if paid + award.rake != award.amount {
                return Err(format!("a pot of {} is awarded as {paid} and rake {}", award.amount, award.rake));
            }
        }

        let awarded: Chips = hand.awards().iter().map(|award| award.amount).sum();
        if hand.is_played_out() && hand.is_open() && awarded != hand.total_pot() {
            return Err(format!("{awarded} of a pot of {} are awarded", hand.total_pot()));
        }
        Ok(())
    }

    /// Checks that a request had the effect that the script describes.
    pub(super) fn check_request_effect(&self, request: &Request, waits_for: Option<Seat>) -> Result<(), String> {
        let first = |skip| self.latest.hand_events().get(skip).and_then(action_of_event);
        match *request {
            Request::Act { seat, action, all_in, .. } => {
                let fits = first(0) == Some((seat, action, all_in));
                let is = if all_in { "is not" } else { "is" };
                if fits { Ok(()) } else { Err(format!("the action is done, but it {is} all-in")) }
            }
            Request::Deal { .. } if self.table.is_closed() => Err("a closed table has dealt".to_owned()),
            Request::Table(TableCommand::Close) if !self.table.is_closed() => Err("the table is not closed".to_owned()),
            Request::TimeOut { seat, .. } if waits_for != Some(seat) => {
                Err(format!("it is the turn of {waits_for:?}, not of seat {seat}"))
            }
            Request::TimeOut { seat, action } => {
                let found = first(1);
                let fits = found.is_some_and(|(who, what, _)| (who, what) == (seat, action));
                if fits { Ok(()) } else { Err(format!("the dealer did {found:?}")) }
            }
            _ => Ok(()),
        }
    }
}

/// Returns the seat, the action and the all-in flag of an event, or `None` if it is not a player's action.
fn action_of_event(event: &Event) -> Option<(Seat, Action, bool)> {
    match *event {
        Event::Folded { seat } => Some((seat, Action::Fold, false)),
        Event::Checked { seat } => Some((seat, Action::Check, false)),
        Event::Called { seat, all_in, .. } => Some((seat, Action::Call, all_in)),
        Event::BroughtIn { seat, all_in, .. } => Some((seat, Action::BringIn, all_in)),
        Event::Completed { seat, all_in, .. } => Some((seat, Action::Complete, all_in)),
        Event::BetMade { seat, all_in, .. } => Some((seat, Action::Bet, all_in)),
        Event::Raised { seat, all_in, .. } => Some((seat, Action::Raise, all_in)),
        Event::HandShown { seat, .. } => Some((seat, Action::Show, false)),
        Event::HandMucked { seat } => Some((seat, Action::Muck, false)),
        _ => None,
    }
}
