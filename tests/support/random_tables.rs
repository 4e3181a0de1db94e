//! Generates random tables that cover every house rule, unusual stakes and many short stacks.

use razz_dealer::internal::engine::{
    Card, Chips, Clock, Deck, FirstToShow, HeadsUpCap, HouseRules, LosingHands, Micros, MuckedHands, OddChip, PlayerId,
    Preset, Rake, Seat, Settings, Stakes, SuitOrder, Table, TableCommand,
};
use razz_dealer::internal::lab::players::{self, Dice};

/// A fixed timestamp. No rule of a hand depends on the time.
pub const NOW: Micros = Micros(0);

/// Converts a number to `Chips`.
pub fn chips(units: u64) -> Chips {
    Chips::new(i64::try_from(units).expect("small")).expect("an amount")
}

/// Returns the ID of the player in `seat`, which is the same at every random table.
pub fn player(seat: Seat) -> PlayerId {
    PlayerId::new(&format!("player-{seat}")).expect("an id")
}

fn pick_one<T: Copy>(dice: &mut Dice, from: &[T]) -> T {
    dice.pick(from).expect("something to pick from")
}

/// Returns the deck for a hand. Every third deck has its low cards first, so that ties and pairs are common.
pub fn deck(seed: u64, number: u64) -> Deck {
    let deck = players::deck(seed, number);
    if !number.is_multiple_of(3) {
        return deck;
    }
    let mut order = *deck.order();
    order.sort_by_key(|card: &Card| card.rank().index() > 6);
    Deck::new(order).expect("the same cards")
}

/// Returns a random number in `low..=high`.
fn random_between(dice: &mut Dice, low: u64, high: u64) -> u64 {
    low + dice.below(high + 1 - low)
}

/// How often the simulated players at a table make each kind of decision.
#[derive(Clone, Copy)]
pub struct PlayStyle {
    /// The percentage of decisions that are folds, if a fold is legal.
    pub folds: u64,
    /// The percentage of decisions that complete, bet or raise, if that is legal.
    pub raises: u64,
    /// The number of time-outs per thousand decisions.
    pub time_outs: u64,
    /// The number of voided hands per thousand decisions.
    pub voids: u64,
}

/// Picks a random playing style, ranging from never folding to folding often.
pub fn play_style(dice: &mut Dice) -> PlayStyle {
    PlayStyle {
        folds: pick_one(dice, &[0, 0, 2, 5, 12, 30]),
        raises: pick_one(dice, &[5, 20, 35, 60, 95]),
        time_outs: pick_one(dice, &[0, 10, 30]),
        voids: pick_one(dice, &[0, 0, 0, 10]),
    }
}

/// Generates a table that is ready to deal, with two to eight players in random seats.
pub fn table(dice: &mut Dice) -> Table {
    let settings = settings(dice);
    let mut table = Table::new(settings, NOW);
    let mut seats: Vec<Seat> = Seat::all().collect();
    dice.shuffle(&mut seats);
    let count = pick_one(dice, &[2, 2, 3, 3, 4, 5, 6, 7, 8, 8]);
    let kinds = pick_one(dice, &[&[0, 1, 2, 3, 4, 6][..], &[0, 1, 2], &[2, 3, 4], &[3, 6], &[5, 5, 5, 6], &[6]]);
    let mut stack = 1;
    for &seat in &seats[..count] {
        let kind = pick_one(dice, kinds);
        stack = random_stack(dice, &settings.stakes, kind, stack);
        let sit = TableCommand::TakeSeat { seat: Some(seat), player: player(seat), chips: chips(stack) };
        let event = table.decide(&sit, NOW).expect("a free seat").expect("an event");
        table.apply(&event, NOW).expect("what was decided");
    }
    table
}

fn random_stack(dice: &mut Dice, stakes: &Stakes, kind: u8, before: u64) -> u64 {
    let [ante, bring_in, small_bet] =
        [stakes.ante(), stakes.bring_in(), stakes.small_bet()].map(|amount| amount.units().unsigned_abs());
    match kind {
        0 => random_between(dice, 1, ante.max(1)),
        1 => ante + random_between(dice, 1, bring_in),
        2 => ante + random_between(dice, 1, 2 * small_bet),
        3 => ante + random_between(dice, 1, 8 * small_bet),
        4 => before,
        // A stack of one to two small bets, which produces consecutive short all-ins of every size (R19).
        5 => ante + small_bet + random_between(dice, 1, small_bet),
        _ => ante + random_between(dice, 30 * small_bet, 70 * small_bet),
    }
}

/// Generates random stakes and rules.
pub fn settings(dice: &mut Dice) -> Settings {
    let small_bet = pick_one(dice, &[2, 3, 4, 5, 7, 9, 10, 10, 11, 20, 25, 40]);
    let bring_in = random_between(dice, 1, small_bet - 1);
    let ante = match dice.below(3) {
        0 => 0,
        1 => random_between(dice, 0, (small_bet - 1).min(3)),
        _ => random_between(dice, 0, small_bet - 1),
    };
    Settings {
        stakes: Stakes::new(chips(ante), chips(bring_in), chips(small_bet)).expect("as R7 has it"),
        rules: random_rules(dice),
        settle_after_ms: pick_one(dice, &[0, 3_600_000]),
        open_decks: dice.chance(20),
        clock: Clock::default(),
        spectator_delay_ms: 0,
    }
}

fn random_rules(dice: &mut Dice) -> HouseRules {
    let rake = if dice.chance(60) { Some(random_rake(dice)) } else { None };
    if dice.chance(50) {
        return HouseRules { rake, ..pick_one(dice, &Preset::ALL).rules() };
    }
    HouseRules {
        preset: pick_one(dice, &Preset::ALL),
        suit_order: pick_one(dice, &[SuitOrder::SpadesHigh, SuitOrder::ClubsHigh]),
        bring_in_may_fold: dice.chance(50),
        fold_without_bet: dice.chance(50),
        max_raises: pick_one(dice, &[1, 1, 2, 3, 4, 20]),
        heads_up_cap: pick_one(dice, &[HeadsUpCap::Always, HeadsUpCap::NotHeadsUp]),
        first_to_show: pick_one(
            dice,
            &[
                FirstToShow::LastAggressor,
                FirstToShow::SeventhStreetThenSeat,
                FirstToShow::SeatOrder,
                FirstToShow::SeventhStreetThenBoard,
            ],
        ),
        losing_hands: pick_one(dice, &[LosingHands::MayMuck, LosingHands::MayMuck, LosingHands::Shown]),
        open_all_in_hands: dice.chance(50),
        mucked_hands: pick_one(dice, &[MuckedHands::PlayersOfTheHand, MuckedHands::Owner]),
        odd_chip: pick_one(dice, &[OddChip::LowestSeat, OddChip::HighCard]),
        rake,
    }
}

/// Generates a random rake, ranging from the usual one chip in twenty to the whole pot.
fn random_rake(dice: &mut Dice) -> Rake {
    let amount = random_between(dice, 1, 4);
    let step = pick_one(dice, &[amount, amount + 1, 10, 20, 33]);
    let caps = std::array::from_fn(|_| if dice.chance(40) { Some(chips(dice.below(12))) } else { None });
    Rake::new(chips(amount), chips(step), caps, dice.chance(50)).expect("an amount within its step")
}
