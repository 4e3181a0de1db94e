//! Describes the pots of a hand whose play has ended, for `show` and `verify`.

use crate::engine::{Award, Chips, Hand, PerSeat, Seat, SeatSet, pots};
use crate::pb;

/// The facts from which the pots follow (R34), and how each pot was paid out.
pub(super) struct Pots {
    put_in: PerSeat<Chips>,
    /// The seats that have not folded.
    live: SeatSet,
    awards: Vec<Award>,
}

impl From<&Hand> for Pots {
    fn from(hand: &Hand) -> Pots {
        let put_in = PerSeat::from_fn(|seat| hand.player(seat).map_or(Chips::ZERO, |player| player.put_in));
        let mut awards = hand.awards().to_vec();
        awards.sort_by_key(|award| award.pot);
        Pots { put_in, live: hand.live(), awards }
    }
}

impl Pots {
    /// Reads the pots of a hand from the API. Returns `None` if a seat or an amount is out of range.
    pub fn from_proto(hand: &pb::Hand) -> Option<Pots> {
        let seat = |number: i32| Seat::new(u8::try_from(number).ok()?);
        let mut put_in = PerSeat::default();
        for player in &hand.players {
            put_in[seat(player.seat)?] = Chips::new(player.paid_in)?;
        }
        // The engine's arithmetic relies on the total being in range too.
        Chips::new(put_in.iter().map(|(_, chips): (_, &Chips)| chips.units()).sum())?;
        let live = hand.pots.iter().flat_map(|pot| &pot.seats).map(|&number| seat(number)).collect::<Option<_>>()?;

        let mut awards = Vec::new();
        for (index, pot) in (0..u8::MAX).zip(&hand.pots) {
            let shares = pot.winners.iter().map(|winner| Some((seat(winner.seat)?, Chips::new(winner.amount)?)));
            let shares = shares.collect::<Option<_>>()?;
            awards.push(Award { pot: index, amount: Chips::new(pot.amount)?, rake: Chips::new(pot.rake)?, shares });
        }
        Some(Pots { put_in, live, awards })
    }

    /// Returns a few lines for each pot: its size, who paid in, who could win it, the rake and the winners.
    pub fn describe(&self, name: impl Fn(Seat) -> String) -> Vec<String> {
        let list_amounts = |amounts: &[(Seat, Chips)]| {
            let amounts = amounts.iter().map(|&(seat, chips)| format!("{} {chips}", name(seat)));
            amounts.collect::<Vec<_>>().join(", ")
        };

        let parts = pots::parts(&self.put_in, self.live);
        let mut lines = Vec::new();
        for award in &self.awards {
            let paid = parts.get(usize::from(award.pot)).into_iter().flat_map(PerSeat::iter);
            let paid: Vec<_> = paid.filter(|(_, chips)| !chips.is_zero()).map(|(seat, chips)| (seat, *chips)).collect();
            let contenders = paid.iter().filter(|(seat, _)| self.live.contains(*seat)).map(|&(seat, _)| name(seat));
            let title = match (parts.len(), award.pot) {
                (1, _) => "Pot".to_owned(),
                (_, 0) => "Main pot".to_owned(),
                (_, side) => format!("Side pot {side}"),
            };

            lines.extend([
                format!("{title}: {}", award.amount),
                format!("  paid in:    {}", list_amounts(&paid)),
                format!("  could win:  {}", contenders.collect::<Vec<_>>().join(", ")),
                format!("  rake:       {}", award.rake),
                format!("  won:        {}", list_amounts(&award.shares)),
            ]);
        }
        lines
    }
}
