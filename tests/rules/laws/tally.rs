//! Counts the situations that occur in the random hands, because the checks prove nothing about those that never occur.

use razz_dealer::internal::engine::Event;

use super::game::HandRun;

/// The number of times that each situation occurred.
#[derive(Clone, Copy, Default, Debug)]
pub struct Tally {
    pub hands: u64,
    pub decisions: u64,
    pub most_decisions: u64,
    pub showdowns: u64,
    pub tabled: u64,
    pub offered: u64,
    pub mucked: u64,
    pub side_pots: u64,
    pub three_side_pots: u64,
    pub splits: u64,
    pub odd_units: u64,
    pub returned: u64,
    pub common_cards: u64,
    pub timed_out: u64,
    pub voided: u64,
    pub raked: u64,
    pub short_posts: u64,
    pub folds_of_the_opener: u64,
    pub acts_for_absent: u64,
    pub double_eliminations: u64,
    pub full_cuts: u64,
    pub partial_cuts: u64,
    pub voids_before_the_cut: u64,
}

impl Tally {
    /// Counts the situations in one hand.
    pub fn from_hand(play: &HandRun, decisions: i64) -> Tally {
        let count = |of: fn(&Event) -> bool| u64::from(play.log.iter().any(of));
        let awards = &play.reference.awards;
        let split = |least: usize| {
            awards.iter().filter(|award| award.shares.len() >= least && award.shares.len() > 1).count() as u64
        };
        let uneven = awards.iter().any(|award| award.shares.iter().any(|share| share.1 != award.shares[0].1));
        let bring_in = play.reference.stakes.bring_in();
        let short = play.log.iter().any(|event| matches!(event, Event::BroughtIn { to, .. } if *to < bring_in));
        let first_act = play.log.iter().find(|event| {
            !matches!(
                event,
                Event::HandOpened(_)
                    | Event::AntePosted { .. }
                    | Event::CardDealt { .. }
                    | Event::ExcessReturned { .. }
                    | Event::TimedOut { .. }
            )
        });

        let is_tournament = play.before.state().settings.tournament.is_some();
        let out = match play.log.last() {
            Some(Event::HandSettled { stacks, .. }) => stacks.iter().filter(|(_, stack)| stack.is_zero()).count(),
            _ => 0,
        };
        let is_cut = play.log.iter().any(|event| matches!(event, Event::DeckCut { .. }));
        let misses_cuts = !play.reference.awaited.is_empty();
        let decisions = u64::try_from(decisions).expect("a count");

        Tally {
            hands: 1,
            decisions,
            most_decisions: decisions,
            showdowns: count(|event| matches!(event, Event::HandShown { .. })),
            tabled: count(|event| matches!(event, Event::CardDealt { position: 20.., card: Some(_), .. })),
            offered: count(|event| matches!(event, Event::ShowOffered { .. })),
            mucked: count(|event| matches!(event, Event::HandMucked { .. })),
            side_pots: u64::from(awards.len() > 1),
            three_side_pots: u64::from(awards.len() > 3),
            splits: split(2),
            odd_units: u64::from(uneven),
            returned: count(|event| matches!(event, Event::ExcessReturned { .. })),
            common_cards: count(|event| matches!(event, Event::CommonCardDealt { .. })),
            timed_out: count(|event| matches!(event, Event::TimedOut { .. })),
            voided: count(|event| matches!(event, Event::HandVoided { .. })),
            raked: u64::from(awards.iter().any(|award| !award.rake.is_zero())),
            short_posts: u64::from(short),
            folds_of_the_opener: u64::from(matches!(first_act, Some(Event::Folded { .. }))),
            acts_for_absent: count(|event| matches!(event, Event::TimedOut { away: true, .. })),
            double_eliminations: u64::from(is_tournament && out > 1),
            full_cuts: u64::from(is_cut && !misses_cuts),
            partial_cuts: u64::from(is_cut && misses_cuts),
            voids_before_the_cut: u64::from(!is_cut && misses_cuts),
        }
    }

    /// Combines two tallies.
    pub fn merge(self, other: Tally) -> Tally {
        Tally {
            hands: self.hands + other.hands,
            decisions: self.decisions + other.decisions,
            most_decisions: self.most_decisions.max(other.most_decisions),
            showdowns: self.showdowns + other.showdowns,
            tabled: self.tabled + other.tabled,
            offered: self.offered + other.offered,
            mucked: self.mucked + other.mucked,
            side_pots: self.side_pots + other.side_pots,
            three_side_pots: self.three_side_pots + other.three_side_pots,
            splits: self.splits + other.splits,
            odd_units: self.odd_units + other.odd_units,
            returned: self.returned + other.returned,
            common_cards: self.common_cards + other.common_cards,
            timed_out: self.timed_out + other.timed_out,
            voided: self.voided + other.voided,
            raked: self.raked + other.raked,
            short_posts: self.short_posts + other.short_posts,
            folds_of_the_opener: self.folds_of_the_opener + other.folds_of_the_opener,
            acts_for_absent: self.acts_for_absent + other.acts_for_absent,
            double_eliminations: self.double_eliminations + other.double_eliminations,
            full_cuts: self.full_cuts + other.full_cuts,
            partial_cuts: self.partial_cuts + other.partial_cuts,
            voids_before_the_cut: self.voids_before_the_cut + other.voids_before_the_cut,
        }
    }

    /// Returns the lowest count among the situations that a full run must cover.
    pub fn lowest_count(&self) -> u64 {
        let all = [
            self.showdowns,
            self.tabled,
            self.offered,
            self.mucked,
            self.side_pots,
            self.three_side_pots,
            self.splits,
            self.odd_units,
            self.returned,
            self.common_cards,
            self.timed_out,
            self.voided,
            self.raked,
            self.short_posts,
            self.folds_of_the_opener,
            self.acts_for_absent,
            self.double_eliminations,
            self.full_cuts,
            self.partial_cuts,
            self.voids_before_the_cut,
        ];
        all.into_iter().min().unwrap_or_default()
    }
}
