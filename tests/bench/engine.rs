//! Benchmarks the pure modules: evaluating seven cards, playing whole hands through `decide` and `apply`, and shuffling
//! and committing to a deck.
//!
//! Run with `cargo bench -p razz-dealer-bench --bench engine`. The targets on one core are 100 million evaluations a
//! second, a million actions a second, 2 KiB for the state of a table, and 60 microseconds for a deck and its
//! commitment.

use std::hint::black_box;
use std::mem::size_of;
use std::sync::Arc;

use criterion::{Criterion, Throughput, criterion_group, criterion_main};
use razz_dealer::internal::engine::{
    CardSet, Chips, Command, DealtIn, Deck, DeckOrigin, Hand, Low, Opening, PlayerId, Preset, RULES_REVISION,
    RecordedDeck, Seat, Settings, Stakes, Table, decide,
};
use razz_dealer::internal::fairness::{Commitment, HandRef, SaltsKey, Seed, order};
use razz_dealer::internal::lab::players::{self, Bots};

const PLAYERS: u8 = 6;
const HANDS: u64 = 500;

fn chips(units: i64) -> Chips {
    Chips::new(units).expect("an amount")
}

fn six_player_opening() -> Arc<Opening> {
    let dealt_in = |seat: Seat| DealtIn {
        seat,
        player: PlayerId::new(&format!("player-{seat}")).expect("an id"),
        stack: chips(2000),
        card_key: None,
        cut_pledge: None,
        name: None,
    };
    let stakes = Stakes::new(chips(2), chips(3), chips(10)).expect("as R7 has it");
    Arc::new(Opening {
        number: 1,
        rules_revision: RULES_REVISION,
        settings: Settings::new(stakes, Preset::Pokerstars.rules()),
        dealt_in: Seat::all().filter(|seat| seat.number() <= PLAYERS).map(dealt_in).collect(),
        time_used: Vec::new(),
        bond: RecordedDeck { origin: DeckOrigin::Scripted, root: [0; 32] },
        currency: razz_dealer::internal::engine::Currency::default(),
        level: None,
        cut_time_ms: 0,
    })
}

/// Plays a hand with random legal actions, and returns the number of actions.
fn send_request(opening: &Arc<Opening>, deck: &Deck, bots: &mut Bots) -> u64 {
    let mut hand = Hand::default();
    let mut command = Command::Deal(Arc::clone(opening));
    let mut actions = 0;
    loop {
        for event in decide(&hand, deck, &command).expect("what is offered is accepted") {
            hand.apply(&event).expect("what was decided");
        }
        let legal = hand.legal();
        let (Some(seat), Some(offer)) = (legal.seat, bots.random(&legal)) else { return actions };
        command = Command::Act { seat, action: offer.action, to: Some(offer.to) };
        actions += 1;
    }
}

fn bench_hands(criterion: &mut Criterion) {
    println!("a hand is {} bytes, a table {} bytes, without what they share", size_of::<Hand>(), size_of::<Table>());
    let opening = six_player_opening();
    let decks: Vec<Deck> = (0..HANDS).map(|number| players::deck(1, number)).collect();
    let play_all = || {
        let mut bots = Bots::new(1);
        decks.iter().map(|deck| send_request(&opening, deck, &mut bots)).sum::<u64>()
    };
    let actions = play_all();
    println!("{HANDS} hands of {PLAYERS} players take {actions} actions");
    let mut group = criterion.benchmark_group("random hands");
    group.throughput(Throughput::Elements(HANDS)).bench_function("hands", |bench| bench.iter(play_all));
    group.throughput(Throughput::Elements(actions)).bench_function("actions", |bench| bench.iter(play_all));
    group.finish();
}

fn bench_low(criterion: &mut Criterion) {
    let sevens: Vec<CardSet> =
        (0..4096).map(|number| players::deck(2, number).order()[..7].iter().copied().collect()).collect();
    let mut group = criterion.benchmark_group("low");
    group.throughput(Throughput::Elements(sevens.len() as u64));
    group.bench_function("seven cards", |bench| {
        bench.iter(|| {
            for &cards in &sevens {
                black_box(Low::of(black_box(cards)));
            }
        });
    });
    group.finish();
}

fn bench_deck(criterion: &mut Criterion) {
    let seed = Seed::new([7; 32]);
    let hand_ref = HandRef([7; 16]);
    let commit = || Commitment::new(hand_ref, &order(black_box(&seed)), &SaltsKey::of(black_box(&seed)));
    let commitment = commit();
    let positions: Vec<u8> = (0..52).step_by(2).collect();
    let multiproof = commitment.multiproof(&positions).expect("positions");
    let mut group = criterion.benchmark_group("deck");
    group.bench_function("order from the seed", |bench| bench.iter(|| order(black_box(&seed))));
    group.bench_function("order, salts, leaves and root", |bench| bench.iter(|| commit().root()));
    group.bench_function("proof of one card", |bench| bench.iter(|| commitment.card_proof(black_box(20))));
    group.bench_function("proof of every other card", |bench| {
        bench.iter(|| commitment.multiproof(black_box(&positions)));
    });
    group.bench_function("its verification", |bench| bench.iter(|| multiproof.verify(hand_ref, commitment.root())));
    group.finish();
}

criterion_group!(benches, bench_low, bench_hands, bench_deck);
criterion_main!(benches);
