//! Converts the errors of the dealer, its engine, its store and its signed log into gRPC statuses.

use std::collections::BTreeMap;
use std::time::Duration;

use parking_lot::Mutex;
use tonic::{Code, Status};

use super::{INTERNAL_ERROR_MESSAGE, RETRY_DELAY, StatusParts, invalid_field_parts, permission_denied};
use crate::dealer::{DealerError, InvalidFields, LimitKind, WalletResponse};
use crate::engine::{Chips, Rejection};
use crate::grpc::status;
use crate::ledger::HandId;
use crate::pb::ErrorReason;
use crate::store::StoreError;
use crate::text::escape_line;
use crate::tlog::LogError;
use crate::world::Stopwatch;
use crate::{pb, telemetry};

impl From<DealerError> for Status {
    fn from(error: DealerError) -> Status {
        let parts = dealer_error_parts(&error);
        let mut message = error.to_string();
        telemetry::describe_call(|call| {
            // A hand takes a moment to reach the signed log.
            call.is_routine |= matches!(error, DealerError::Log(LogError::NotLoggedYet));
            // `Busy` may be wrapped in another error, whose words must stay.
            if let Some(lock) = &call.lock {
                let cause = format!("another database session has locked {lock}");
                message = message.replace(&StoreError::Busy.to_string(), &cause);
            }
        });

        let is_fault = matches!(parts.code, Code::Internal | Code::DataLoss | Code::Unavailable);
        let is_routine = matches!(error, DealerError::Closed | DealerError::Log(LogError::NotLoggedYet));
        // `serve` logs a hold once.
        if is_fault && !is_routine && parts.reason != ErrorReason::RoomHeld {
            log_error_throttled(parts.reason, &message);
        }

        if matches!(error, DealerError::Broken(_)) {
            // Hide the details from the caller. The operator finds them in the log.
            INTERNAL_ERROR_MESSAGE.clone_into(&mut message);
        }

        let mut status = parts.into_status(message);
        if needs_operator(&error) {
            status.metadata_mut().insert(NEEDS_OPERATOR, 1.into());
        }
        status
    }
}

/// Marks an `UNAVAILABLE` that this dealer would repeat until an operator acts. Other dealers may still succeed, so
/// only a command that has opened the database itself reads it.
pub(crate) const NEEDS_OPERATOR: &str = "razz-needs-operator";

const fn needs_operator(error: &DealerError) -> bool {
    use StoreError::{NewerFormat, NotMigrated, Unusable};
    matches!(
        error,
        DealerError::FormatTooNew(_) | DealerError::Store(Unusable(_) | NotMigrated { .. } | NewerFormat { .. })
    )
}

/// Returns the error for a payment whose `expected_seq` differs from that of `wallet`.
pub(in crate::grpc) fn wallet_changed(WalletResponse { tip, balance, .. }: &WalletResponse) -> Status {
    let seq = tip.seq.0;
    let parts = StatusParts::new(Code::Aborted, ErrorReason::WalletChanged);
    parts.with_metadata("seq", &seq).with_metadata("balance", balance).into_status(format!(
        "the wallet is at seq {seq} with {balance} chips, not at expected_seq: if you still want this payment, send it \
         again with that seq"
    ))
}

fn dealer_error_parts(error: &DealerError) -> StatusParts {
    match error {
        DealerError::Invalid(fields) => invalid_field_parts(fields),
        DealerError::Rejected { why, hand, turn } => rejection_parts(why, *hand).with_turn(turn.as_deref()),
        DealerError::Store(error) => store_error_parts(error),
        DealerError::Log(error) => log_error_parts(error),
        DealerError::UpgradeNotFinished(_) => StatusParts::failed_precondition(ErrorReason::UpgradeNotFinished),
        DealerError::RequestIdReused => StatusParts::failed_precondition(ErrorReason::RequestIdReused),
        DealerError::TableUnknown(_) => StatusParts::new(Code::NotFound, ErrorReason::TableNotFound),
        DealerError::PlayerUnknown(_) => StatusParts::new(Code::NotFound, ErrorReason::PlayerNotFound),
        DealerError::NotATournament(_) => StatusParts::failed_precondition(ErrorReason::NotATournament),
        DealerError::PlayStopped { is_tournament: false } => StatusParts::failed_precondition(ErrorReason::PlayStopped),
        // Released directors wait after this reason, but fail after an unknown one.
        DealerError::PlayStopped { is_tournament: true } => {
            StatusParts::failed_precondition(ErrorReason::TournamentPaused).with_cause("PLAY_STOPPED")
        }
        DealerError::PlayersSeated => StatusParts::failed_precondition(ErrorReason::PlayersSeated),
        DealerError::ScriptMismatch(_) => StatusParts::failed_precondition(ErrorReason::ScriptMismatch),
        DealerError::TableExists(_) => StatusParts::new(Code::AlreadyExists, ErrorReason::TableAlreadyExists),
        DealerError::HandUnknown(_) => StatusParts::new(Code::NotFound, ErrorReason::HandNotFound),
        DealerError::PlatformOnly { cause, .. } => status::permission_denied(cause),
        DealerError::NotInHand => StatusParts::failed_precondition(ErrorReason::NotInHand),
        DealerError::HandChanged { latest, turn, .. } => StatusParts::new(Code::Aborted, ErrorReason::HandChanged)
            .with_metadata("seq", latest)
            .with_turn(turn.as_deref()),
        DealerError::BalanceTooLow { balance, .. } => {
            StatusParts::failed_precondition(ErrorReason::BalanceTooLow).with_metadata("balance", balance)
        }
        DealerError::ChipLimit => StatusParts::failed_precondition(ErrorReason::ChipLimitReached),
        DealerError::HandArchived { .. } => StatusParts::failed_precondition(ErrorReason::HandArchived),
        DealerError::PlaceUnknown => StatusParts::new(Code::InvalidArgument, ErrorReason::ResumeTokenInvalid),
        DealerError::TooSlow => StatusParts::new(Code::ResourceExhausted, ErrorReason::ReaderTooSlow),
        DealerError::Closed => StatusParts::new(Code::Unavailable, ErrorReason::StreamClosed),
        DealerError::Busy => StatusParts::new(Code::Unavailable, ErrorReason::Conflict),
        DealerError::Crowded { crowd: kind, limit } => {
            let parts = StatusParts::new(Code::ResourceExhausted, ErrorReason::Overloaded)
                .with_metadata("limit", limit)
                .retry_after(RETRY_DELAY);
            if *kind == LimitKind::Reconciliations { parts.with_cause("RECONCILE_RUNNING") } else { parts }
        }
        DealerError::AnswerUnread(why) => {
            let failure = match dealer_error_parts(why) {
                // The command was committed, but reading its result failed temporarily. A retry with the same
                // `request_id` gets the response.
                StatusParts { code: Code::Unavailable | Code::ResourceExhausted, .. } => {
                    StatusParts::new(Code::Unavailable, ErrorReason::OutcomeUnknown)
                }
                permanent => permanent,
            };
            failure.with_metadata("committed", &true)
        }
        DealerError::NoEntropy => StatusParts::new(Code::Unavailable, ErrorReason::RandomnessUnavailable),
        DealerError::DeckUnreadable { missing_month, may_retry_elsewhere, .. } => {
            let code = if *may_retry_elsewhere { Code::Unavailable } else { Code::DataLoss };
            let parts = StatusParts::new(code, ErrorReason::DeckUnreadable);
            if let Some(month) = missing_month { parts.with_metadata("missingMonth", month) } else { parts }
        }
        DealerError::FormatTooNew(format) => record_too_new((*format).into()),
        DealerError::Corrupt(_) => StatusParts::new(Code::DataLoss, ErrorReason::RecordDamaged),
        DealerError::Broken(_) => StatusParts::new(Code::Internal, ErrorReason::Internal),
    }
}

/// Builds the status for a record in a newer format. It is retryable, because another dealer may run a newer version.
fn record_too_new(format: i64) -> StatusParts {
    StatusParts::new(Code::Unavailable, ErrorReason::RecordTooNew).with_metadata("format", &format)
}

fn log_error_parts(error: &LogError) -> StatusParts {
    match error {
        LogError::NotSigned | LogError::OtherKey(_) | LogError::NameTaken => {
            StatusParts::failed_precondition(ErrorReason::LogNotSigned)
        }
        LogError::NotLoggedYet => {
            StatusParts::new(Code::Unavailable, ErrorReason::NotLoggedYet).retry_after(RETRY_DELAY)
        }
        LogError::Forked(_) => StatusParts::new(Code::DataLoss, ErrorReason::LogForked),
        LogError::Differs(_) => StatusParts::new(Code::DataLoss, ErrorReason::RecordDamaged),
        LogError::CursorUnknown => StatusParts::new(Code::InvalidArgument, ErrorReason::ResumeTokenInvalid),
        LogError::TooNew(format) => record_too_new((*format).into()),
        LogError::Store(error) => store_error_parts(error),
    }
}

fn store_error_parts(error: &StoreError) -> StatusParts {
    let unavailable = |reason| StatusParts::new(Code::Unavailable, reason);
    match error {
        StoreError::UnstorableText(_) => {
            StatusParts::new(Code::InvalidArgument, ErrorReason::FieldInvalid).with_cause("TEXT_NOT_STORABLE")
        }
        // These errors need an operator, but a retry is still worthwhile: it may arrive after the fix, or reach another
        // dealer.
        StoreError::Unreachable(_)
        | StoreError::Busy
        | StoreError::Held
        | StoreError::NotMigrated { .. }
        | StoreError::Unusable(_) => unavailable(ErrorReason::DatabaseUnavailable),
        StoreError::RoomHeld(_) => unavailable(ErrorReason::RoomHeld),
        StoreError::KeyRetired => unavailable(ErrorReason::KeyRetired),
        StoreError::OutcomeUnknown => unavailable(ErrorReason::OutcomeUnknown),
        StoreError::NotCashier => StatusParts::failed_precondition(ErrorReason::NotCashier),
        StoreError::Suspended => StatusParts::failed_precondition(ErrorReason::PlayerSuspended),
        StoreError::MissingMonth(month) => {
            StatusParts::new(Code::DataLoss, ErrorReason::RecordDamaged).with_metadata("missingMonth", month)
        }
        StoreError::Corrupt(_)
        | StoreError::RejectedChange(_)
        | StoreError::ForeignDatabase
        | StoreError::Unrecognised(_) => StatusParts::new(Code::DataLoss, ErrorReason::RecordDamaged),
        StoreError::NewerFormat { found, .. } => record_too_new(*found),
        // The dealer handles these errors internally, so reaching this arm is a bug.
        StoreError::Conflict
        | StoreError::DuplicateRequest
        | StoreError::BalanceTooLow
        | StoreError::ChipLimit
        | StoreError::KeyNeeded
        | StoreError::KeyUnknown => StatusParts::new(Code::Internal, ErrorReason::Internal),
    }
}

/// Maps a rejection to its status code, reason and metadata. `hand` is the hand that the rejection refers to.
fn rejection_parts(why: &Rejection, hand: Option<HandId>) -> StatusParts {
    let with_hand_id = |parts: StatusParts| match hand {
        Some(hand) => parts.with_metadata("handId", &hand),
        None => parts,
    };
    let refused = StatusParts::failed_precondition;

    match why {
        Rejection::TableClosed => refused(ErrorReason::TableClosed),
        Rejection::SeatTaken { .. } => refused(ErrorReason::SeatTaken),
        Rejection::TableFull { .. } => refused(ErrorReason::TableFull),
        Rejection::NoSuchSeat { seat_count, .. } => {
            field_error_parts("seat", &format!("a seat from 1 to {seat_count}"))
        }
        Rejection::SeatInUse { seat } => {
            field_error_parts("settings.seat_count", &format!("at least {seat}, because that seat is occupied"))
        }
        Rejection::BuyInOutOfRange { min, max, .. } => {
            let parts = refused(ErrorReason::BuyInOutOfRange).with_metadata("min", min);
            if let Some(max) = max { parts.with_metadata("max", max) } else { parts }
        }
        Rejection::AlreadySeated { seat } => refused(ErrorReason::AlreadySeated).with_metadata("seat", seat),
        Rejection::NotSeated => refused(ErrorReason::NotSeated),
        Rejection::Removed => permission_denied("PLAYER_REMOVED"),
        Rejection::StaysInTournament => permission_denied("TOURNAMENT_SEAT"),
        Rejection::NoSelfService => permission_denied("NO_SELF_SERVICE"),
        Rejection::TournamentPaused { until } => {
            refused(ErrorReason::TournamentPaused).with_metadata("resumeTime", &pb::timestamp(*until))
        }
        Rejection::ClockStopped => refused(ErrorReason::TournamentPaused),
        Rejection::EliminationPending { .. } => StatusParts::new(Code::Unavailable, ErrorReason::Conflict),
        Rejection::SettingFixed { setting } => {
            field_error_parts(&format!("settings.{setting}"), "the current value, which is fixed")
        }
        Rejection::StillDealtIn { .. } => with_hand_id(refused(ErrorReason::StillInHand)),
        Rejection::HandOpen { .. } => with_hand_id(refused(ErrorReason::HandInProgress)),
        Rejection::TooFewStacks { .. } => refused(ErrorReason::NotEnoughPlayers),
        Rejection::AlreadyDealt { .. } => {
            with_hand_id(StatusParts::new(Code::AlreadyExists, ErrorReason::HandAlreadyDealt))
        }
        Rejection::HandNumberWrong { next, .. } => {
            refused(ErrorReason::HandNumberWrong).with_metadata("nextHandNumber", next)
        }
        Rejection::HandUnknown { .. } => StatusParts::new(Code::NotFound, ErrorReason::HandNotFound),
        Rejection::HandVoided { .. } => refused(ErrorReason::HandVoided),
        Rejection::HandSettled { .. } => refused(ErrorReason::HandSettled),
        Rejection::HandOver { .. } => refused(ErrorReason::HandPlayedOut),
        Rejection::StillPlaying { .. } | Rejection::StillCutting { .. } => refused(ErrorReason::HandNotPlayedOut),
        Rejection::NotDealtIn { .. } => refused(ErrorReason::NotInHand),
        Rejection::OutOfTurn { .. } | Rejection::NoTurnYet { .. } => refused(ErrorReason::NotYourTurn),
        Rejection::NoCutTime
        | Rejection::NoPledge { .. }
        | Rejection::AlreadyCut { .. }
        | Rejection::CutTooLate { .. } => refused(ErrorReason::CutNotAwaited),
        Rejection::CutMismatch { .. } => refused(ErrorReason::CutMismatch),
        Rejection::CapReached { .. } => refused(ErrorReason::RaiseCapReached),
        Rejection::OpponentsAllIn { .. } => refused(ErrorReason::OpponentsAllIn),
        Rejection::NotReopened { .. } => refused(ErrorReason::BettingNotReopened),
        Rejection::ActionNotLegal { .. } | Rejection::WrongAmount { .. } => refused(ErrorReason::ActionNotLegal),
    }
}

/// Converts an error of `AddChips` into a status. The engine reports the limit on the player's total stack, so this
/// function computes what the caller needs to know: how many chips can still be added.
pub(in crate::grpc) fn convert_add_chips_error(error: DealerError, amount: Chips) -> Status {
    let DealerError::Rejected { why: why @ Rejection::BuyInOutOfRange { chips, max: Some(max), .. }, .. } = error
    else {
        return error.into();
    };
    let held = chips.less(amount);
    let room = max.less(chips.less(amount));
    let advice = if room.is_zero() { "nothing can be added now".to_owned() } else { format!("add at most {room}") };
    rejection_parts(&why, None).with_metadata("maxAmount", &room).into_status(format!(
        "the maximum stack at this table is {max}, and this player already has {held}: {advice}. \
         During a hand, the player's chips in the pot count too"
    ))
}

/// Converts an error of `CloseTable` into a status. The usual advice to wait for an open hand would not help, because
/// its players are then still seated.
pub(in crate::grpc) fn convert_close_error(error: DealerError) -> Status {
    let DealerError::Rejected { why: why @ Rejection::HandOpen { hand: number }, hand, .. } = error else {
        return error.into();
    };
    rejection_parts(&why, hand).into_status(format!(
        "hand {number} is still open: set after_hand, which waits for it, cashes the players out and closes the table"
    ))
}

fn field_error_parts(field: &str, expected: &str) -> StatusParts {
    invalid_field_parts(&InvalidFields::one(field, expected))
}

// Logs each distinct fault of the service as an error, however many calls it fails. Operators alert on these lines.
// The calls have warnings of their own, which name their callers.

/// The minimum interval between two identical log lines.
const INTERVAL: Duration = Duration::from_secs(10);

/// The maximum number of distinct errors that are logged per `INTERVAL`. Further errors are dropped.
const MAX_DISTINCT_ERRORS: usize = 20;

/// For each error, the time since it was last logged and the number of calls that have failed with it in that time.
static LOGGED: Mutex<BTreeMap<String, (Stopwatch, u64)>> = Mutex::new(BTreeMap::new());

/// Logs an error, unless the same error or `MAX_DISTINCT_ERRORS` others were logged within `INTERVAL`. The line
/// includes the number of repeats that were suppressed since the error was last logged.
fn log_error_throttled(reason: ErrorReason, error: &str) {
    let mut logged = LOGGED.lock();
    let is_recent = |(since, _): &(Stopwatch, u64)| since.elapsed() < INTERVAL;
    if let Some((_, left_out)) = logged.get_mut(error).filter(|line| is_recent(line)) {
        *left_out += 1;
        return;
    }
    let left_out = logged.remove(error).map_or(0, |(_, left_out)| left_out);
    if logged.len() >= MAX_DISTINCT_ERRORS {
        logged.retain(|_, line| is_recent(line));
    }
    if logged.len() < MAX_DISTINCT_ERRORS {
        logged.insert(error.to_owned(), (Stopwatch::start(), 0));
        drop(logged);
        tracing::error!(reason = reason.as_str_name(), left_out, "{}", escape_line(error));
    }
}
