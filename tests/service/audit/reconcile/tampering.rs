//! Randomised tests of promise 5 against a dishonest database owner. The owner changes, erases, adds and reorders
//! hands, table records and transfers, and then recomputes all hash chains and balances.

use std::assert_matches;
use std::collections::{BTreeMap, BTreeSet};

use razz_dealer::internal::audit::{Baselines, Extent, Report, Scope, Witness};
use razz_dealer::internal::engine::TableCommand;
use razz_dealer::internal::evidence::{Checkpoint, Leaf};
use razz_dealer::internal::lab::players::Dice;
use support::forged_db::{ForgedDb, Operation, Step};
use support::model::{chips, player};

use super::owner::{DbOwner, add_chips, history, open_deck, signer};

const SEED: u64 = 30;

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
enum TamperKind {
    Change,
    Erase,
    Add,
    Reorder,
}

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
enum Target {
    Hand,
    TableRecord,
    Transfer,
}

/// How much of the signed log the owner recomputes to hide the change.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
enum CoverUp {
    Everything,
    Leaves,
    Nothing,
}

fn random_index(dice: &mut Dice, bound: usize) -> usize {
    usize::try_from(dice.below(bound as u64)).expect("a small number")
}

fn random_byte(dice: &mut Dice, bound: u8) -> u8 {
    u8::try_from(dice.below(bound.into())).expect("a byte")
}

const fn target_of(what: &Operation) -> Target {
    match what {
        Operation::Hand { .. } => Target::Hand,
        Operation::Create(_) | Operation::Change(..) => Target::TableRecord,
        Operation::Deposit(..) | Operation::Transfer(_) => Target::Transfer,
    }
}

fn random_step(dice: &mut Dice, target: Target) -> Operation {
    let table = 1 + random_byte(dice, 2);
    let amount = 1 + i64::from(random_byte(dice, 40));
    let name = ["ann", "bob", "cy", "thief"][random_index(dice, 4)];
    match (target, dice.below(3)) {
        (Target::Hand, _) => Operation::Hand { table, seed: random_byte(dice, 255), calls: 1 + random_byte(dice, 2) },
        (Target::TableRecord, 0) => Operation::Change(table, open_deck(name)),
        (Target::TableRecord, 1) => Operation::Change(table, add_chips(name, amount)),
        (Target::TableRecord, _) => {
            Operation::Change(table, TableCommand::LeaveSeat { player: player(name), after_hand: false })
        }
        (Target::Transfer, 0) => Operation::Deposit(player(name), -amount),
        (Target::Transfer, _) => Operation::Deposit(player(name), amount),
    }
}

fn mutate_step(dice: &mut Dice, step: &mut Step) {
    let more = 1 + random_byte(dice, 40);
    match &mut step.operation {
        Operation::Hand { seed, .. } if more.is_multiple_of(2) => *seed += more,
        Operation::Hand { calls, .. } => *calls += 1,
        Operation::Deposit(_, amount) => *amount += i64::from(more),
        Operation::Change(
            _,
            TableCommand::TakeSeat { chips: amount, .. } | TableCommand::AddChips { chips: amount, .. },
        ) => {
            *amount += chips(more.into());
        }
        Operation::Change(_, command) => *command = open_deck("nobody"),
        // A different step ID changes both the time and the request ID.
        Operation::Create(_) | Operation::Transfer(_) => step.id += 100,
    }
}

/// Returns a randomly altered history. The result may be invalid, or may produce the same records as the original.
fn tampered_history(dice: &mut Dice, operation: TamperKind, target: Target) -> Vec<Step> {
    let mut steps = history();
    let candidates: Vec<usize> = (0..steps.len()).filter(|&at| target_of(&steps[at].operation) == target).collect();
    let victim = candidates[random_index(dice, candidates.len())];
    let position = random_index(dice, steps.len());

    match operation {
        TamperKind::Change => mutate_step(dice, &mut steps[victim]),
        TamperKind::Erase => drop(steps.remove(victim)),
        TamperKind::Add => steps.insert(position, Step { id: 200, operation: random_step(dice, target) }),
        TamperKind::Reorder => {
            let step = steps.remove(victim);
            steps.insert(position, step);
        }
    }
    steps
}

/// One round of the test: the honest and forged books, and the log sizes at which the auditor saved checkpoints.
struct Round<'a> {
    honest: &'a ForgedDb,
    forged: ForgedDb,
    /// The index of the first leaf that differs.
    first_changed: usize,
    checkpoint_sizes: BTreeSet<usize>,
}

impl<'a> Round<'a> {
    fn generate(
        dice: &mut Dice,
        owner: &DbOwner,
        honest: &'a ForgedDb,
        operation: TamperKind,
        target: Target,
    ) -> Round<'a> {
        let size = honest.leaves.len();
        loop {
            let Some(forged) = ForgedDb::from_history(owner.start, &tampered_history(dice, operation, target)) else {
                continue;
            };
            let Some(first_changed) = (0..size).find(|&at| forged.leaves.get(at) != honest.leaves.get(at)) else {
                continue;
            };

            let mut checkpoint_sizes: BTreeSet<usize> =
                (0..dice.below(8)).map(|_| random_index(dice, size + 1)).collect();
            // Make sure that at least one checkpoint covers the change.
            checkpoint_sizes.insert(first_changed + 1 + random_index(dice, size - first_changed));
            return Round { honest, forged, first_changed, checkpoint_sizes };
        }
    }

    /// Checks that the checkpoints reveal the change, and narrow it down to the leaves between two of them.
    fn check_checkpoints(&self, report: &Report) {
        let from = self.checkpoint_sizes.range(..=self.first_changed).next_back().copied().unwrap_or(0);
        let to = *self.checkpoint_sizes.range(self.first_changed + 1..).next().expect("a checkpoint that covers it");

        let found: Vec<_> = report.log.iter().filter(|found| found.witness == Witness::Checkpoint).collect();
        let [found] = found[..] else { panic!("{found:#?}") };
        let range = if from + 1 == to { format!("leaf {from}") } else { format!("leaves {from} to {}", to - 1) };
        let location = found.what.split(". ").find_map(|sentence| sentence.strip_prefix("The first change is in "));
        let location = location.unwrap_or_else(|| panic!("{found}"));
        let (leaves, suspects) = location.split_once(", where the log has: ").unwrap_or((location, ""));
        assert_eq!(leaves, range, "{found}");
        assert_eq!(report.coverage.covered_leaves, from as u64);

        let are_few = to.min(self.forged.leaves.len()).saturating_sub(from) <= 10;
        assert_eq!(suspects.is_empty(), !are_few, "{found}");
        if let Some(leaf) = self.forged.leaves.get(self.first_changed).filter(|_| are_few) {
            assert!(suspects.contains(&leaf.subject.to_string()), "{} in {found}", leaf.subject);
        }
    }

    /// Returns the names of the hands and records that were erased, changed or added.
    fn differences(&self) -> BTreeSet<String> {
        let by_key = |books: &ForgedDb| -> BTreeMap<Vec<u8>, Leaf> {
            books.leaves.iter().map(|leaf| (leaf.subject.key(), leaf.clone())).collect()
        };
        let honest = by_key(self.honest);
        let forged = by_key(&self.forged);
        let erased = honest.iter().filter(|(key, _)| !forged.contains_key(*key));
        let changed_or_added = forged.iter().filter(|(key, leaf)| honest.get(*key) != Some(leaf));
        erased.chain(changed_or_added).map(|(_, leaf)| leaf.subject.to_string()).collect()
    }

    /// Checks that the log has exactly one finding for each erased, changed or added hand or record.
    fn check_finding_subjects(&self, report: &Report) {
        let mut named: Vec<String> = report.log.iter().map(|found| found.at.to_string()).collect();
        named.sort();
        assert_eq!(named, Vec::from_iter(self.differences()), "{:#?}", report.log);
    }
}

/// Runs the given rounds. Each round is seeded with its number, so a failed round can be rerun alone.
async fn run_rounds(mut owner: DbOwner, rounds: std::ops::Range<u64>) {
    let honest = owner.books(&history());
    // Maps the size of the log after each prefix of the history to the baselines of an audit at that point.
    let mut baselines_by_size = BTreeMap::new();
    for steps in 0..=history().len() {
        let books = owner.books(&history()[..steps]);
        owner.write(&books, &books, &books).await;
        baselines_by_size.insert(
            books.leaves.len(),
            owner.audit_since(&Baselines::default(), Extent::Full).await.1.expect("baselines"),
        );
    }

    let operations = [TamperKind::Change, TamperKind::Erase, TamperKind::Add, TamperKind::Reorder];
    let kinds = operations
        .map(|operation| [Target::Hand, Target::TableRecord, Target::Transfer].map(|target| (operation, target)));
    // Five and twelve are coprime, so cycling through both lists combines each kind with each entry of `covers`.
    let covers = [CoverUp::Everything, CoverUp::Nothing, CoverUp::Everything, CoverUp::Leaves, CoverUp::Everything];

    for ((number, &(operation, target)), &cover) in
        rounds.zip(kinds.as_flattened().iter().cycle()).zip(covers.iter().cycle())
    {
        println!("round {number}: {operation:?} a {target:?}, and cover {cover:?}");
        let mut dice = Dice::new(SEED, number);
        // Moving a step only past steps of other streams reorders the log but changes no record. Skip such a forgery if
        // the log stays untouched.
        let round = std::iter::repeat_with(|| Round::generate(&mut dice, &owner, &honest, operation, target))
            .find(|round| cover != CoverUp::Nothing || !round.differences().is_empty())
            .expect("a forgery");
        let leaves = if cover == CoverUp::Nothing { &honest } else { &round.forged };
        owner.write(&round.forged, leaves, if cover == CoverUp::Everything { &round.forged } else { &honest }).await;
        if cover == CoverUp::Nothing {
            let note = Checkpoint::sign(honest.head(honest.leaves.len()), &[signer(1)]).expect("a note");
            owner.run(&format!("UPDATE tlog_head SET checkpoint = '{note}'")).await;
        }

        let checkpoints = round.checkpoint_sizes.iter().map(|size| honest.head(*size)).collect();
        let report = owner.audit(&Scope { checkpoints, ..Scope::default() }).await;

        assert_eq!(report.records.findings, [], "the chains and balances are right");
        let in_database: Vec<_> = report.log.iter().filter(|found| found.witness == Witness::Database).collect();
        match cover {
            CoverUp::Everything => {
                assert!(in_database.is_empty(), "only a checkpoint can find it: {in_database:#?}");
                round.check_checkpoints(&report);
            }
            CoverUp::Leaves => {
                assert_matches!(in_database[..], [one] if one.what.starts_with("the stored head"),
                    "{in_database:#?}");
                round.check_checkpoints(&report);
            }
            CoverUp::Nothing => round.check_finding_subjects(&report),
        }

        if cover == CoverUp::Everything {
            // Even without a checkpoint, the baselines of an audit that saw the original leaf reveal the change.
            let (_, baselines) = baselines_by_size.range(round.first_changed + 1..).next().expect("baselines");
            let (later, next) =
                owner.audit_since(baselines, [Extent::New, Extent::Full][random_index(&mut dice, 2)]).await;
            assert!(!later.log.is_empty() && next.is_none(), "{later:#?}");
        } else {
            let (_, baselines) = baselines_by_size.range(..=round.first_changed).next_back().expect("baselines");
            let (incremental, _) = owner.audit_since(baselines, Extent::New).await;
            match cover {
                CoverUp::Nothing => round.check_finding_subjects(&incremental),
                _ => assert_matches!(&incremental.log[..], [one] if one.what.starts_with("the stored head"),
                    "{incremental:#?}"),
            }
        }
    }
}

/// It takes 60 rounds to combine each kind of tampering with each `CoverUp`. `tests/run --long` runs 940.
#[tokio::test]
#[ignore = "needs an optimised build: tests/run"]
async fn random_tampering_is_detected_on_sqlite() {
    let rounds = support::sample::size("RAZZ_TAMPER_ROUNDS", 20, 60);
    run_rounds(DbOwner::sqlite().await, 0..rounds).await;
}

#[tokio::test]
#[ignore = "needs Postgres: tests/run"]
async fn random_tampering_is_detected_on_postgres() {
    run_rounds(DbOwner::postgres().await, 940..1_000).await;
}
