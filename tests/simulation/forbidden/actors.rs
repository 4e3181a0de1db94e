//! Tests who may request each kind of table record. `forged` tests the same for the records of hands and wallets.

use razz_dealer::internal::engine::LeaveCause::{Asked, Closed, Idle};
use razz_dealer::internal::engine::TableEvent::{
    self, CardKeySet, ClosesAfterHand, ConnectionChanged, FoundAbsent, LeavesAfterHand, LeavesAfterPlay, RanOutOfChips,
    Removed, SettingsChanged, TableClosed,
};
use support::test_dealer::{player, seat};

use super::house::{
    DEALER, House, LIMIT, PLATFORM, STACK, WAGER, add, cash, cash_settings, collect, copy_clock, eliminated, leave,
    open_deck, pledge, sit, sit_in, sit_out, tournament,
};
use super::{ALLOWED, assert_findings};

/// Each actor, and its name in a finding.
const ACTORS: [(&str, &str); 4] =
    [("player:p1", "the player p1"), ("player:p2", "the player p2"), (PLATFORM, "a platform"), (DEALER, "the dealer")];

const PLAYER_OR_PLATFORM: &str = "the player p2 or a platform";
const HOUSE: &str = "a platform or the dealer";

fn after_departure() -> House {
    cash().then(&leave(2, STACK, Asked))
}

fn after_removal() -> House {
    cash().deal(PLATFORM).then(&Removed { seat: seat(2) })
}

fn play_on(removed: bool) -> TableEvent {
    LeavesAfterPlay { seat: seat(2), removed }
}

/// A history and its next event, and the actors who may request that event.
type Case = (fn() -> (House, TableEvent), &'static str);

const CASES: &[Case] = &[
    (|| (tournament(), copy_clock(1, 0)), "the dealer"),
    (|| (cash(), SettingsChanged(cash_settings())), "a platform"),
    (|| (cash().deal(PLATFORM), Removed { seat: seat(2) }), "a platform"),
    (|| (cash().play(), open_deck(1)), "a platform"),
    (|| (cash(), ClosesAfterHand), "a platform"),
    (|| (after_departure(), sit(2, STACK)), PLAYER_OR_PLATFORM),
    (|| (after_departure().set(|it| it.guests = Some([player(2)].into())), sit(2, STACK)), PLAYER_OR_PLATFORM),
    (|| (after_departure().set(|it| it.guests = Some([player(1)].into())), sit(2, STACK)), "a platform"),
    (|| (cash().set(|it| it.guests = Some([player(1)].into())), add(2, 1)), PLAYER_OR_PLATFORM),
    (|| (cash().set(|it| it.self_service = false), add(2, 1)), "a platform"),
    (|| (tournament(), add(2, 1)), "a platform"),
    // An audit cannot count the missed turns in a damaged hand, so only the actor matters here.
    (|| (cash().play_damaged(), FoundAbsent { seat: seat(2), hand: 1 }), "the dealer"),
    (|| (cash().play_all_in(), RanOutOfChips { seat: seat(2) }), "the dealer"),
    (|| (cash().then(&sit_out(2)).wait(LIMIT), leave(2, STACK, Idle)), "the dealer"),
    (|| (cash().then(&ClosesAfterHand), leave(2, STACK, Closed)), "the dealer"),
    (|| (cash(), ConnectionChanged { seat: seat(2), connected: false }), HOUSE),
    (|| (tournament().play_all_in(), leave(2, 0, eliminated(1, WAGER))), HOUSE),
    (|| (cash(), collect(0)), "a platform"),
    (|| (cash().then(&TableClosed), collect(0)), HOUSE),
    (|| (cash(), TableClosed), "a platform"),
    (|| (House::create(PLATFORM, cash_settings()).then(&ClosesAfterHand), TableClosed), HOUSE),
    (|| (cash(), leave(2, STACK, Asked)), PLAYER_OR_PLATFORM),
    (|| (tournament(), leave(2, STACK, Asked)), "a platform"),
    (|| (tournament().play().then(&play_on(true)), leave(2, STACK - WAGER, Asked)), HOUSE),
    (|| (cash().deal(PLATFORM), LeavesAfterHand { seat: seat(2) }), PLAYER_OR_PLATFORM),
    (|| (tournament().deal(PLATFORM), LeavesAfterHand { seat: seat(2) }), "a platform"),
    (|| (cash().deal(PLATFORM), play_on(false)), PLAYER_OR_PLATFORM),
    (|| (cash().deal(PLATFORM), play_on(true)), "a platform"),
    (|| (tournament().deal(PLATFORM), play_on(false)), "a platform"),
    (|| (after_removal(), play_on(false)), "a platform"),
    (|| (after_removal(), sit_in(2)), "a platform"),
    (|| (after_removal(), sit_out(2)), PLAYER_OR_PLATFORM),
    (|| (cash().deal(PLATFORM).then(&play_on(true)), sit_in(2)), PLAYER_OR_PLATFORM),
    (|| (cash(), CardKeySet { seat: seat(2), card_key: None }), PLAYER_OR_PLATFORM),
    (|| (cash(), pledge(2)), PLAYER_OR_PLATFORM),
];

#[tokio::test]
async fn table_record_of_the_wrong_actor_is_reported() {
    for (index, (history, allowed)) in CASES.iter().enumerate() {
        for (actor, name) in ACTORS {
            let (house, event) = history();
            let refusal = format!("it says that {name} asked for {}, but only {allowed} can", event.name());

            let finding = house.by(actor, &event).audit().await;

            assert_eq!(finding, if allowed.contains(name) { ALLOWED } else { &refusal }, "case {index}");
        }
    }
}

#[tokio::test]
async fn only_a_platform_creates_a_table() {
    let refusal = "it says that the dealer asked for TableCreated, but only a platform can";

    assert_findings(&[(|| House::create(DEALER, cash_settings()), refusal)]).await;
}
