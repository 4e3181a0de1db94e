//! Tests the engine's and the ledger's value types at the limits of their ranges.

use razz_dealer::internal::engine::{
    Chips, Clock, Currency, Level, Micros, PlayerId, PlayerName, Rake, RulesError, Stakes, StakesError, Tournament,
    TournamentError,
};
use razz_dealer::internal::ledger::{Transfer, TransferKind};
use support::test_dealer::{chips, player, settings};
use support::wallet_of;

#[test]
fn division_by_no_chips_gives_zero() {
    assert_eq!(chips(10).share(Chips::ONE, Chips::ZERO), Chips::ZERO);
    assert_eq!(chips(10).count_of(Chips::ZERO), 0);
}

#[test]
fn transfer_keeps_a_balance_in_range() {
    // Each case has the kind of a transfer of one chip, and the balance before and after it.
    let cases = [
        (TransferKind::Withdrawal, Chips::ONE, Some(Chips::ZERO)),
        (TransferKind::Withdrawal, Chips::ZERO, None),
        (TransferKind::Deposit, Chips::MAX - Chips::ONE, Some(Chips::MAX)),
        (TransferKind::Deposit, Chips::MAX, None),
    ];

    for (kind, before, after) in cases {
        assert_eq!(
            Transfer::for_wallet(&wallet_of(&player(1)), Chips::ONE, kind).balance_after(before),
            after,
            "{kind:?}"
        );
    }
}

#[test]
fn r38_longest_turn_is_the_sum_of_all_times_unless_the_clock_is_off() {
    let clock = Clock { time_to_act_ms: 1, time_bank_ms: 20, reconnect_ms: 300 };

    assert_eq!(clock.longest_turn_ms(), 1 + 20 + 300);
    assert_eq!(Clock { time_to_act_ms: 0, ..clock }.longest_turn_ms(), 0);
}

#[test]
fn r7_big_bet_is_at_most_the_largest_amount() {
    let largest = chips(Chips::MAX.units() / 2);
    let error = |small_bet| Stakes::new(Chips::ZERO, Chips::ONE, small_bet).err();

    assert_eq!(error(largest), None);
    assert_eq!(error(largest + Chips::ONE), Some(StakesError::SmallBet(largest + Chips::ONE)));
}

#[test]
fn r37_rake_is_from_one_chip_to_its_whole_step() {
    let error = |amount, step| Rake::new(chips(amount), chips(step), [None; 7], false).err();

    assert_eq!(error(1, 1), None);
    assert_eq!(error(1, 0), Some(RulesError::RakeStep));
    for amount in [0, 2] {
        assert_eq!(error(amount, 1), Some(RulesError::RakeAmount { amount: chips(amount), step: Chips::ONE }));
    }
}

#[test]
fn r43_schedule_has_1_to_200_levels() {
    let level = Level { stakes: Some(settings().stakes), length_ms: 1 };

    let errors = [0, 1, 200, 201].map(|count| Tournament::new(Micros(0), vec![level; count]).err());

    assert_eq!(errors, [Some(TournamentError::Count), None, None, Some(TournamentError::Count)]);
}

#[test]
fn ids_and_names_have_a_limited_length_and_alphabet() {
    // Each text is followed by whether it is valid as a player's ID, as a player's name and as a currency.
    let cases = [
        ("", [false, false, true]),
        ("a-z_09", [true, true, true]),
        ("Ann", [true, true, false]),
        ("a b", [false, true, false]),
        ("a ", [false, false, false]),
        ("a\tb", [false, false, false]),
        ("a\u{202e}b", [false, false, false]),
        ("\u{200b} \u{3164}\u{fe0f}", [false, false, false]),
        (&"é".repeat(40), [false, true, false]),
        (&"a".repeat(40), [true, true, true]),
        (&"a".repeat(41), [true, false, false]),
        (&"a".repeat(64), [true, false, false]),
        (&"a".repeat(65), [false, false, false]),
    ];

    for (text, expected) in cases {
        let valid = [PlayerId::new(text).is_some(), PlayerName::new(text).is_some(), Currency::new(text).is_some()];
        assert_eq!(valid, expected, "{text:?}");
    }
}
