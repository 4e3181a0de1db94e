//! `razz-dealer recover`: lists open hands, settles those that are due, and prepares a restored database.

mod list;
mod shared;

use anyhow::{Context, anyhow};
use jiff::Timestamp;

use crate::cli::args::database::{self, Mode};
use crate::cli::args::staff::{describe_stop, new_request_id};
use crate::cli::args::times::Time;
use crate::cli::args::{deck_keys, zone};
use crate::cli::exit::{CLEAN, FINDING, UNAVAILABLE};
use crate::config::{DatabaseUrl, KeysConfig, PostgresConfig};
use crate::dealer::{Dealer, DealerError, Decks, OpenHand, PendingStep, RequestContext, RequestId, TableRequest};
use crate::engine::{Rejection, Viewer};
use crate::fairness::SealingKey;
use crate::grpc::parse_staff_reason;
use crate::history::rfc3339;
use crate::ledger::TableId;
use crate::record::Micros;
use crate::store::staff::{StaffKind, StaffRequest};
use crate::text::escape_for_terminal;
use crate::world::World;

/// The caller and the reason in the record of each void.
const CALLER: &str = "recover";
const VOID_REASON: &str = "the database lost its latest records, so later cards of this hand may be known";
const DEFAULT_STOP_REASON: &str = "the database was restored";

/// How far a running dealer's clock may be ahead of this command's, in microseconds.
const CLOCK_TOLERANCE: i64 = 5_000_000;

/// All options of `recover`.
#[derive(Clone, Debug, clap::Args)]
#[command(after_help = "\
Lists each open hand with its ID and what it is waiting for, and then settles the hands that are due. A hand is due once
play has ended and its table's `settle_after` time has passed. With --dry-run, nothing is changed. A running service
settles due hands automatically, and no hand is ever settled twice. A table with damaged records is reported, and hands
at the other tables are still handled.

After a restore, run this with --stop-play and --void-dealt-before before any dealer starts. Otherwise hands are dealt
before lost suspensions are repeated, and unfinished hands are played again, with cards that the players have already
seen. A hand that only waits for Settle is still paid.

Exit codes: 0 success, 1 a hand cannot be read, voided or settled, 2 wrong usage or the database is not set up for this
command, 3 the database is unavailable.")]
pub(in crate::cli) struct Options {
    #[command(flatten)]
    common: RecoverArgs,
    /// Void the unfinished hands that were dealt before this time, such as `now` or 2027-01-31T18:00:00Z. This needs
    /// the deck keys. A time without an offset is in this machine's time zone.
    #[arg(long, value_name = "TIME")]
    void_dealt_before: Option<Time>,
    #[command(flatten)]
    stop: StopArgs,
    #[command(flatten)]
    list: list::ListArgs,
}

#[derive(Clone, Debug, Default, clap::Args)]
struct StopArgs {
    /// First stop play at all tables, until staff run `razz-dealer resume-play`.
    #[arg(long)]
    stop_play: bool,
    /// The reason for --stop-play, up to 200 characters. The default says that the database was restored.
    #[arg(long, value_name = "TEXT", requires = "stop_play")]
    reason: Option<String>,
    /// The idempotency key for --stop-play. A later run with the same key does not stop play again.
    #[arg(long, value_name = "ID", requires = "stop_play")]
    request_id: Option<String>,
}

impl StopArgs {
    fn build_request(&self) -> anyhow::Result<Option<StaffRequest>> {
        if !self.stop_play {
            return Ok(None);
        }

        let reason = parse_staff_reason(StaffKind::Stop, self.reason.as_deref().unwrap_or(DEFAULT_STOP_REASON));
        let reason = reason.map_err(|invalid| anyhow!("--{invalid}"))?;
        let id = self.request_id.clone().map_or_else(new_request_id, Ok)?;
        let request_id = RequestId::new(&id).context("--request-id: expected 1 to 64 printable ASCII characters")?;

        let context = RequestContext { request_id, ..RequestContext::for_staff("", CALLER) };
        Ok(Some(context.staff_request(StaffKind::Stop, "", &reason, "")))
    }
}

/// The options of `recover` without those for a restore.
#[derive(Clone, Debug, clap::Args)]
pub struct RecoverArgs {
    /// The database, in the same format as for `serve`.
    #[arg(long, env = "RAZZ_DATABASE", value_name = "URL", hide_env_values = true)]
    pub database: String,
    /// The Postgres connection options.
    #[command(flatten)]
    pub postgres: PostgresConfig,
    /// The deck keys, which are needed only to void a hand, and for tables with `open_decks`.
    #[command(flatten)]
    pub keys: KeysConfig,
    /// List the open hands without changing any.
    #[arg(long)]
    pub dry_run: bool,
}

/// Lists open hands, and settles those that are due.
///
/// # Errors
/// If the database cannot be opened, or fails.
pub async fn run(args: &RecoverArgs) -> anyhow::Result<u8> {
    run_with(&Options {
        common: args.clone(),
        void_dealt_before: None,
        stop: StopArgs::default(),
        list: list::ListArgs::default(),
    })
    .await
}

/// Like [`run`], but with all command-line options.
pub(in crate::cli) async fn run_with(
    Options { common: args, void_dealt_before, stop, list }: &Options,
) -> anyhow::Result<u8> {
    let stop = stop.build_request()?;
    let url = DatabaseUrl::parse(&args.database)?;
    if list.old.is_some() {
        return list::run(list, &url, &args.postgres).await;
    }

    let world = World::system();
    let keys = match deck_keys::available_keys(&url, &args.keys)? {
        Some(keys) => keys,
        // Use a throwaway key: this command encrypts nothing, and most hands can be settled without their deck's key.
        None => SealingKey::new(world.random()?).into(),
    };

    let store = database::open(&url, &args.postgres, if args.dry_run { Mode::Read } else { Mode::Write }).await?;
    let dealer = Dealer::new(std::sync::Arc::clone(&store), world, keys, Decks::OsEntropy);
    let outcome = async {
        // `now` is read from the dealer's clock, which stamped the deals. This machine's clock may differ.
        let void_before = void_dealt_before.map(|time| resolve_time(time, dealer.time())).transpose();
        let void_before = void_before.context("--void-dealt-before")?;

        if let Some(request) = &stop {
            stop_play(&dealer, args.dry_run, request).await.with_context(|| format!("database {url}"))?;
        }
        recover_hands(&dealer, args.dry_run, void_before).await.with_context(|| format!("database {url}"))
    };

    let outcome = outcome.await;
    store.close().await;
    outcome
}

async fn stop_play(dealer: &Dealer, dry_run: bool, request: &StaffRequest) -> Result<(), DealerError> {
    if dry_run {
        say!("no stop of play was recorded (dry run)");
        return Ok(());
    }

    // The cause of a failure after the commit determines the exit code. It is safe to run the command again.
    let (record, is_stopped) = Box::pin(dealer.stop_or_resume_play(request)).await.map_err(|error| match error {
        DealerError::AnswerUnread(cause) => *cause,
        error => error,
    })?;
    say!("staff record {}: {}", record.number, describe_stop(is_stopped));
    Ok(())
}

fn resolve_time(time: Time, now: Micros) -> anyhow::Result<Micros> {
    let now = Timestamp::from_microsecond(now.0)?.to_zoned_datetime(zone::system_zone());
    Ok(Micros(time.resolve(&now)?.as_microsecond()))
}

async fn recover_hands(dealer: &Dealer, dry_run: bool, void_before: Option<Micros>) -> Result<u8, DealerError> {
    let mut plan = Plan { void_before, ..Plan::default() };
    let mut after = None;
    loop {
        let (open, next) = dealer.open_hands(after).await?;
        for hand in open {
            let label = format!("{}  table {} hand {}", hand.id, hand.table, hand.hand);
            let state = plan.add_hand(dealer, hand).await?;
            say!("{label}: {}", escape_for_terminal(&state));
        }
        after = next;
        if after.is_none() {
            break;
        }
    }

    plan.print_summary();
    let problems = plan.damaged + plan.unsettled_without_key + plan.unvoided_without_key + plan.dealt_in_future;
    let mut code = if problems > 0 { FINDING } else { CLEAN };

    if dry_run {
        if void_before.is_some() {
            say!("0 voided (dry run), {} would be voided", plan.to_void.len());
        }
        say!("0 settled (dry run)");
        return Ok(code);
    }

    if void_before.is_some() {
        code = code.max(void_hands(dealer, &plan.to_void).await?);
    }
    Ok(code.max(settle_hands(dealer, &plan.to_settle).await?))
}

/// The open hands, sorted by what to do with them.
#[derive(Default)]
struct Plan {
    void_before: Option<Micros>,
    to_void: Vec<OpenHand>,
    to_settle: Vec<(TableId, u64)>,
    /// The number of hands that wait for an action or a cut.
    unfinished: usize,
    /// The number of hands that are played out, but not due yet.
    played_out: usize,
    damaged: usize,
    unsettled_without_key: usize,
    unvoided_without_key: usize,
    /// The number of hands that are not voided, and whose time has not come yet on this clock.
    dealt_in_future: usize,
}

impl Plan {
    /// Adds a hand to the plan, and returns a description of its state.
    async fn add_hand(&mut self, dealer: &Dealer, hand: OpenHand) -> Result<String, DealerError> {
        let now = dealer.time();
        match &hand.waits {
            Err(error) => {
                self.damaged += 1;
                Ok(format!("cannot be read: {error}"))
            }
            Ok(PendingStep::Settle(due)) if *due > now => {
                self.played_out += 1;
                Ok(format!("played out: due for settlement in {} s", (due.0 - now.0) / 1_000_000))
            }
            Ok(PendingStep::Settle(_)) if hand.needs_key => {
                self.unsettled_without_key += 1;
                Ok("played out: due for settlement, but the key of its deck is missing".to_owned())
            }
            Ok(PendingStep::Settle(_)) => {
                self.to_settle.push((hand.table, hand.hand));
                Ok("played out: due for settlement".to_owned())
            }
            Ok(PendingStep::Player(seat)) => {
                let state = format!("waits for seat {seat}");
                self.add_unfinished_hand(dealer, hand, state, now).await
            }
            Ok(PendingStep::Cuts(seats)) => {
                let state = format!("waits for a cut from {}", seats.format_seat_list().unwrap_or_default());
                self.add_unfinished_hand(dealer, hand, state, now).await
            }
        }
    }

    /// Adds a hand that waits for a player. Returns `state`, with a note if the hand must be voided.
    async fn add_unfinished_hand(
        &mut self,
        dealer: &Dealer,
        hand: OpenHand,
        state: String,
        now: Micros,
    ) -> Result<String, DealerError> {
        self.unfinished += 1;
        let must_be_voided = self.void_before.is_some_and(|time| hand.id.began_at() < time);
        if !must_be_voided {
            // A deal in the future means that the clock is behind, so `void_before` may be too early.
            let is_in_future = hand.id.began_at().0 > now.0.saturating_add(CLOCK_TOLERANCE);
            self.dealt_in_future += usize::from(is_in_future && self.void_before.is_some());
            return Ok(state);
        }

        // A void without the key would work, but the hand's evidence could then never prove its cards.
        if dealer.lacks_deck_key(hand.id).await? {
            self.unvoided_without_key += 1;
            return Ok(format!("{state}: must be voided, but the key of its deck is missing"));
        }

        self.to_void.push(hand);
        Ok(format!("{state}: must be voided"))
    }

    fn print_summary(&self) {
        let Plan { unfinished, played_out, damaged, unsettled_without_key, unvoided_without_key, .. } = *self;
        let due = self.to_settle.len() + unsettled_without_key;
        say!("{unfinished} wait for a player, {played_out} are played out and wait for Settle, {due} are due");

        if damaged > 0 {
            say!("{damaged} cannot be read: run `razz-dealer reconcile` for details");
        }
        if unsettled_without_key > 0 {
            say!(
                "{unsettled_without_key} must open their decks: name the key with --key-file. Without it, only `serve` \
                 settles them"
            );
        }
        if unvoided_without_key > 0 {
            say!(
                "{unvoided_without_key} cannot be voided without their deck key: name it with --key-file. If it is \
                 lost, nobody can play these hands, so start a dealer and use `razz-dealer void`"
            );
        }

        let newer = unfinished - self.to_void.len() - unvoided_without_key;
        if newer > 0
            && let Some(time) = self.void_before
        {
            say!("{newer} were dealt at or after {}, and stay open", rfc3339(time));
        }
        if self.dealt_in_future > 0 {
            say!(
                "{} of them were dealt in the future, so the clock is behind: correct it, or name a later time",
                self.dealt_in_future
            );
        }
    }
}

/// Voids the hands, and returns the exit code.
async fn void_hands(dealer: &Dealer, hands: &[OpenHand]) -> Result<u8, DealerError> {
    let mut code = CLEAN;
    let mut voided = 0;

    for &OpenHand { table, id, hand, .. } in hands {
        // Only a platform may void a hand, so every verifier expects that actor. The request ID is scoped to the hand.
        let context = RequestContext { hand: Some(id), ..RequestContext::for_staff("recover-void", CALLER) };
        let request = TableRequest::Void { hand, reason: VOID_REASON.into() };
        let Err(error) = dealer.play(table, &context, &request, &Viewer::Public).await else {
            voided += 1;
            continue;
        };

        let why = match error {
            _ if error.is_outage() => return Err(error),
            DealerError::Rejected { why: Rejection::HandSettled { .. }, .. } => {
                "a running dealer has settled it in the meantime".to_owned()
            }
            _ if error.is_transient() => "its table is busy: run this command again".to_owned(),
            _ => error.to_string(),
        };
        say!("table {table} hand {hand}: cannot be voided: {}", escape_for_terminal(&why));
        code = code.max(if error.is_transient() { UNAVAILABLE } else { FINDING });
    }

    say!("{voided} voided");
    Ok(code)
}

/// Settles the hands, and returns the exit code.
async fn settle_hands(dealer: &Dealer, hands: &[(TableId, u64)]) -> Result<u8, DealerError> {
    let round = dealer.settle_due(hands).await?;
    for (table, hand, error) in &round.failed {
        say!("table {table} hand {hand}: cannot be settled: {}", escape_for_terminal(&error.to_string()));
    }
    say!("{} settled", round.settled);
    if round.busy > 0 {
        say!("{} could not be settled, because their tables were busy: run this command again", round.busy);
        return Ok(UNAVAILABLE);
    }
    Ok(if round.failed.is_empty() { CLEAN } else { FINDING })
}
