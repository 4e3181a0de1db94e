//! Randomised tests of promise 5 against a dishonest database owner. The owner changes, erases, adds and reorders
//! hands, table records and transfers, and then recomputes all hash chains and balances.

use std::collections::{BTreeMap, BTreeSet};

use razz_dealer::audit::{Extent, Marks, Report, Scope, Witness};
use razz_dealer::engine::TableCommand;
use razz_dealer::evidence::Leaf;
use razz_dealer::lab::players::Dice;
use support::books::{Books, Step, What};
use support::model::{chips, player};

use super::owner::{Owner, add_chips, history, open_deck};

const SEED: u64 = 30;

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
enum Verb {
    Change,
    Erase,
    Add,
    Reorder,
}

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
enum Object {
    Hand,
    TableRecord,
    Transfer,
}

/// How much of the signed log the owner recomputes to hide the change.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
enum Cover {
    Everything,
    Leaves,
    Nothing,
}

fn below(dice: &mut Dice, bound: usize) -> usize {
    usize::try_from(dice.below(bound as u64)).expect("a small number")
}

fn byte(dice: &mut Dice, bound: u8) -> u8 {
    u8::try_from(dice.below(bound.into())).expect("a byte")
}

const fn object_of(what: &What) -> Object {
    match what {
        What::Hand { .. } => Object::Hand,
        What::Create(_) | What::Change(..) => Object::TableRecord,
        What::Deposit(..) | What::Transfer(_) => Object::Transfer,
    }
}

fn invent(dice: &mut Dice, object: Object) -> What {
    let (table, amount) = (1 + byte(dice, 2), 1 + i64::from(byte(dice, 40)));
    let name = ["ann", "bob", "cy", "thief"][below(dice, 4)];
    match (object, dice.below(3)) {
        (Object::Hand, _) => What::Hand { table, seed: byte(dice, 255), calls: 1 + byte(dice, 2) },
        (Object::TableRecord, 0) => What::Change(table, open_deck(name)),
        (Object::TableRecord, 1) => What::Change(table, add_chips(name, amount)),
        (Object::TableRecord, _) => {
            What::Change(table, TableCommand::LeaveSeat { player: player(name), after_hand: false })
        }
        (Object::Transfer, 0) => What::Deposit(player(name), -amount),
        (Object::Transfer, _) => What::Deposit(player(name), amount),
    }
}

fn change(dice: &mut Dice, step: &mut Step) {
    let more = 1 + byte(dice, 40);
    match &mut step.what {
        What::Hand { seed, .. } if more.is_multiple_of(2) => *seed += more,
        What::Hand { calls, .. } => *calls += 1,
        What::Deposit(_, amount) => *amount += i64::from(more),
        What::Change(
            _,
            TableCommand::TakeSeat { chips: amount, .. } | TableCommand::AddChips { chips: amount, .. },
        ) => {
            *amount += chips(more.into());
        }
        What::Change(_, command) => *command = open_deck("nobody"),
        // A different step ID changes both the time and the request ID.
        What::Create(_) | What::Transfer(_) => step.id += 100,
    }
}

/// Returns a randomly altered history. The result may be invalid, or may produce the same records as the original.
fn tamper(dice: &mut Dice, verb: Verb, object: Object) -> Vec<Step> {
    let mut steps = history();
    let candidates: Vec<usize> = (0..steps.len()).filter(|&at| object_of(&steps[at].what) == object).collect();
    let (victim, position) = (candidates[below(dice, candidates.len())], below(dice, steps.len()));
    match verb {
        Verb::Change => change(dice, &mut steps[victim]),
        Verb::Erase => drop(steps.remove(victim)),
        Verb::Add => steps.insert(position, Step { id: 200, what: invent(dice, object) }),
        Verb::Reorder => {
            let step = steps.remove(victim);
            steps.insert(position, step);
        }
    }
    steps
}

/// One round of the test: the honest and forged books, and the log sizes at which the auditor saved checkpoints.
struct Round<'a> {
    honest: &'a Books,
    forged: Books,
    /// The index of the first leaf that differs.
    first: usize,
    sizes: BTreeSet<usize>,
}

impl<'a> Round<'a> {
    fn draw(dice: &mut Dice, owner: &Owner, honest: &'a Books, verb: Verb, object: Object) -> Round<'a> {
        let size = honest.leaves.len();
        loop {
            let Some(forged) = Books::of(owner.start, &tamper(dice, verb, object)) else { continue };
            let Some(first) = (0..size).find(|&at| forged.leaves.get(at) != honest.leaves.get(at)) else { continue };
            let mut sizes: BTreeSet<usize> = (0..dice.below(8)).map(|_| below(dice, size + 1)).collect();
            // Make sure that at least one checkpoint covers the change.
            sizes.insert(first + 1 + below(dice, size - first));
            return Round { honest, forged, first, sizes };
        }
    }

    /// Checks that the checkpoints reveal the change, and narrow it down to the leaves between two of them.
    fn check_checkpoints(&self, report: &Report) {
        let from = self.sizes.range(..=self.first).next_back().copied().unwrap_or(0);
        let to = *self.sizes.range(self.first + 1..).next().expect("a checkpoint that covers it");
        let found: Vec<_> = report.log.iter().filter(|found| found.witness == Witness::Checkpoint).collect();
        let [found] = found[..] else { panic!("{found:#?}") };
        let range = if from + 1 == to { format!("leaf {from}") } else { format!("leaves {from} to {}", to - 1) };
        let said = found.what.split(". ").find_map(|sentence| sentence.strip_prefix("The first change is in "));
        let said = said.unwrap_or_else(|| panic!("{found}"));
        let (leaves, suspects) = said.split_once(", where the log has: ").unwrap_or((said, ""));
        assert_eq!(leaves, range, "{found}");
        assert_eq!(report.coverage.covered_leaves, from as u64);
        let are_few = to.min(self.forged.leaves.len()).saturating_sub(from) <= 10;
        assert_eq!(suspects.is_empty(), !are_few, "{found}");
        if let Some(leaf) = self.forged.leaves.get(self.first).filter(|_| are_few) {
            assert!(suspects.contains(&leaf.subject.to_string()), "{} in {found}", leaf.subject);
        }
    }

    /// Returns the names of the hands and records that were erased, changed or added.
    fn differences(&self) -> BTreeSet<String> {
        let by_key = |books: &Books| -> BTreeMap<Vec<u8>, Leaf> {
            books.leaves.iter().map(|leaf| (leaf.subject.key(), leaf.clone())).collect()
        };
        let (honest, forged) = (by_key(self.honest), by_key(&self.forged));
        let erased = honest.iter().filter(|(key, _)| !forged.contains_key(*key));
        let changed_or_added = forged.iter().filter(|(key, leaf)| honest.get(*key) != Some(leaf));
        erased.chain(changed_or_added).map(|(_, leaf)| leaf.subject.to_string()).collect()
    }

    /// Checks that the log has exactly one finding for each erased, changed or added hand or record.
    fn check_names(&self, report: &Report) {
        let mut named: Vec<String> = report.log.iter().map(|found| found.at.to_string()).collect();
        named.sort();
        assert_eq!(named, Vec::from_iter(self.differences()), "{:#?}", report.log);
    }
}

/// Runs the given rounds. Each round is seeded with its number, so a failed round can be rerun alone.
async fn tamper_with(mut owner: Owner, rounds: std::ops::Range<u64>) {
    let honest = owner.books(&history());
    // Maps the size of the log after each prefix of the history to the marks of an audit at that point.
    let mut nights = BTreeMap::new();
    for steps in 0..=history().len() {
        let books = owner.books(&history()[..steps]);
        owner.write(&books, &books, &books).await;
        nights.insert(books.leaves.len(), owner.audit_since(&Marks::default(), Extent::Full).await.1.expect("marks"));
    }
    let verbs = [Verb::Change, Verb::Erase, Verb::Add, Verb::Reorder];
    let kinds = verbs.map(|verb| [Object::Hand, Object::TableRecord, Object::Transfer].map(|object| (verb, object)));
    // Five and twelve are coprime, so cycling through both lists combines each kind with each entry of `covers`.
    let covers = [Cover::Everything, Cover::Nothing, Cover::Everything, Cover::Leaves, Cover::Everything];
    for ((number, &(verb, object)), &cover) in
        rounds.zip(kinds.as_flattened().iter().cycle()).zip(covers.iter().cycle())
    {
        println!("round {number}: {verb:?} a {object:?}, and cover {cover:?}");
        let mut dice = Dice::new(SEED, number);
        // Moving a step only past steps of other streams reorders the log but changes no record. Skip such a forgery if
        // the log stays untouched.
        let round = std::iter::repeat_with(|| Round::draw(&mut dice, &owner, &honest, verb, object))
            .find(|round| cover != Cover::Nothing || !round.differences().is_empty())
            .expect("a forgery");
        let leaves = if cover == Cover::Nothing { &honest } else { &round.forged };
        owner.write(&round.forged, leaves, if cover == Cover::Everything { &round.forged } else { &honest }).await;
        let checkpoints = round.sizes.iter().map(|size| honest.head(*size)).collect();
        let report = owner.audit(&Scope { checkpoints, ..Scope::default() }).await;

        assert_eq!(report.records.findings, [], "the chains and balances are right");
        let in_database: Vec<_> = report.log.iter().filter(|found| found.witness == Witness::Database).collect();
        match cover {
            Cover::Everything => {
                assert!(in_database.is_empty(), "only a checkpoint can find it: {in_database:#?}");
                round.check_checkpoints(&report);
            }
            Cover::Leaves => {
                assert!(
                    matches!(in_database[..], [one] if one.what.starts_with("the stored head")),
                    "{in_database:#?}"
                );
                round.check_checkpoints(&report);
            }
            Cover::Nothing => round.check_names(&report),
        }
        if cover == Cover::Everything {
            // Even without a checkpoint, the marks of an audit that saw the original leaf reveal the change.
            let (_, marks) = nights.range(round.first + 1..).next().expect("marks");
            let (later, next) = owner.audit_since(marks, [Extent::New, Extent::Full][below(&mut dice, 2)]).await;
            assert!(!later.log.is_empty() && next.is_none(), "{later:#?}");
        } else {
            let (_, marks) = nights.range(..=round.first).next_back().expect("marks");
            let (night, _) = owner.audit_since(marks, Extent::New).await;
            match cover {
                Cover::Nothing => round.check_names(&night),
                _ => assert!(matches!(&night.log[..], [one] if one.what.starts_with("the stored head")), "{night:#?}"),
            }
        }
    }
}

/// It takes 60 rounds to combine each kind of tampering with each `Cover`. `tests/run --long` runs 940.
#[tokio::test]
#[ignore = "needs an optimised build: tests/run"]
async fn rounds_on_sqlite() {
    let rounds = support::sample::size("RAZZ_TAMPER_ROUNDS", 20, 240);
    tamper_with(Owner::of_file().await, 0..rounds).await;
}

#[tokio::test]
#[ignore = "needs Postgres: tests/run"]
async fn rounds_on_postgres() {
    tamper_with(Owner::of_server().await, 940..1_000).await;
}
