//! Collects the data for the span, metrics and log line of a gRPC call in progress.

use std::sync::{Arc, OnceLock};
use std::time::Duration;

use opentelemetry::context::FutureExt;
use opentelemetry::trace::{Span as _, SpanBuilder, SpanContext, SpanKind, Status, TraceContextExt, TraceId, Tracer};
use opentelemetry::{Context, KeyValue};
use opentelemetry_sdk::trace::{SdkTracer, Span};
use parking_lot::Mutex;
use tonic::codegen::http::uri::Authority;
use tracing::Level;
use uuid::Uuid;

use super::call_line::{CallKind, EndedCall, to_micros};
use super::details::{CallDetails, PeerAddress, Wait};
use super::names::{self, RpcSystem, attribute, span};
use super::{Caller, environment, metrics};
use crate::world::{Stopwatch, panics};

/// A call that is cancelled this close to its deadline counts as timed out, because the caller's timer may fire
/// slightly before ours.
const DEADLINE_TOLERANCE: Duration = Duration::from_millis(5);

/// The length of the longest DNS name. The caller chooses the host, so a longer one is not recorded.
const MAX_HOST_BYTES: usize = 253;

/// The numeric values of some gRPC status codes.
const CANCELLED: i32 = 1;
const UNKNOWN: i32 = 2;
const DEADLINE_EXCEEDED: i32 = 4;

tokio::task_local! {
    static CURRENT: Arc<CallState>;
}

/// A gRPC method.
#[derive(Clone, Copy, Debug)]
pub struct Method {
    /// The full name, such as `razz.dealer.v1.DealerService/Act`.
    pub name: &'static str,
    /// Whether calls to this method get spans. Health checks and reflection do not.
    pub is_traced: bool,
}

impl Method {
    /// The placeholder for any unknown method that a client calls.
    pub const OTHER: Method = Method { name: names::OTHER_METHOD, is_traced: false };
}

/// A call in progress. If it is dropped before [`Call::end`], the call counts as cancelled, or as timed out if it has
/// reached its deadline.
#[derive(Debug)]
pub struct Call {
    system: RpcSystem,
    method: &'static str,
    pub(crate) kind: CallKind,
    pub(crate) peer: Option<PeerAddress>,
    /// Whether the response's body has begun.
    has_responded: bool,
    open_stream: Option<metrics::OpenStream>,
    /// The trace of the call's span if that is sampled, and otherwise the caller's.
    trace_id: Option<TraceId>,
    stopwatch: Stopwatch,
    /// The timeout that the caller has set.
    timeout: Option<Duration>,
    span: Option<Box<Span>>,
    shared: Arc<CallState>,
    has_ended: bool,
}

#[derive(Debug)]
struct CallState {
    /// The context in which the call's span is active.
    context: Option<Context>,
    details: Mutex<CallDetails>,
}

/// Adds details to the current call. Does nothing outside a call.
pub fn describe_call(about: impl FnOnce(&mut CallDetails)) {
    // `try_with` fails outside a call, where there is nothing to describe.
    let _ = CURRENT.try_with(|call| about(&mut call.details.lock()));
}

impl Wait {
    /// Counts the time as a wait of the current call, until the returned value is dropped.
    pub(crate) fn begin(self) -> WaitGuard {
        let call = CURRENT.try_with(Arc::clone).ok();
        if let Some(call) = &call {
            call.details.lock().waits[self as usize].begin();
        }
        WaitGuard { wait: self, call }
    }
}

#[must_use]
pub(crate) struct WaitGuard {
    wait: Wait,
    call: Option<Arc<CallState>>,
}

impl Drop for WaitGuard {
    fn drop(&mut self) {
        if let Some(call) = &self.call {
            call.details.lock().waits[self.wait as usize].end();
        }
    }
}

/// Runs `work` with the context of the current call, if the call is traced.
fn with_trace_context<T>(work: impl FnOnce(&Context) -> T) -> Option<T> {
    CURRENT.try_with(|call| call.context.as_ref().filter(|context| is_sampled(context)).map(work)).ok()?
}

/// Attaches `work` to the current call, even if it later runs in its own task.
pub fn in_current_call<T>(work: impl Future<Output = T>) -> impl Future<Output = T> {
    let current = CURRENT.try_with(Arc::clone).ok();
    let context = Context::current();
    // Box the future, because each enclosing future would otherwise hold and move a copy of it.
    let work = Box::pin(work);
    panics::inherit_panic_catching(async move {
        match current {
            Some(call) => CURRENT.scope(call, work.with_context(context)).await,
            None => work.await,
        }
    })
}

impl Call {
    /// Begins a call. The result is always `Some`, because any call may need a log line.
    pub fn begin(method: Method, caller: Option<&Caller>, timeout: Option<Duration>) -> Option<Call> {
        let stopwatch = Stopwatch::start();
        let span = if method.is_traced
            && let Some(tracer) = tracer()
        {
            let parent = match caller {
                Some(caller) if environment::propagates_trace_context() => context_with_span(caller.context()),
                _ => Context::new(),
            };
            let span = SpanBuilder::from_name(method.name).with_kind(SpanKind::Server);
            Some(Box::new(tracer.build_with_context(span, &parent)))
        } else {
            None
        };

        let context = span.as_ref().map(|span| context_with_span(span.span_context().clone()));
        let sampled = span.as_ref().map(|span| span.span_context()).filter(|span| span.is_sampled());
        Some(Call {
            system: RpcSystem::Grpc,
            method: method.name,
            kind: CallKind::Read,
            peer: None,
            has_responded: false,
            open_stream: None,
            trace_id: sampled.map(SpanContext::trace_id).or_else(|| caller.map(Caller::trace_id)),
            stopwatch,
            timeout,
            span,
            shared: Arc::new(CallState { context, details: Mutex::default() }),
            has_ended: false,
        })
    }

    /// Records how the call arrived. `authority` returns the host and port that the caller has addressed.
    pub(crate) fn set_transport(&mut self, system: RpcSystem, authority: impl FnOnce() -> Option<Authority>) {
        self.system = system;
        if let Some(span) = self.span.as_mut().filter(|span| span.is_recording())
            && let Some(authority) = authority().filter(|authority| authority.host().len() <= MAX_HOST_BYTES)
        {
            let host = authority.host().trim_matches(['[', ']']).to_owned();
            span.set_attribute(KeyValue::new(attribute::SERVER_ADDRESS, host));
            span.set_attributes(
                authority.port_u16().map(|port| KeyValue::new(attribute::SERVER_PORT, i64::from(port))),
            );
        }
    }

    /// Records that the response's body has begun.
    pub(crate) fn begin_response(&mut self) {
        self.has_responded = true;
        // Reflection is an endless stream too, but watches nothing.
        let is_watch = self.kind == CallKind::EndlessStream && self.method.starts_with("razz.");
        self.open_stream = is_watch.then(metrics::OpenStream::count);
    }

    /// Runs `work` in the call's context, so that its log lines and details are attributed to the call.
    pub fn enter<T>(&self, work: impl FnOnce() -> T) -> T {
        let _active = self.shared.context.clone().map(Context::attach);
        CURRENT.sync_scope(Arc::clone(&self.shared), work)
    }

    /// Ends the call with this numeric gRPC status code.
    pub fn end(mut self, status: i32) {
        self.record_completion(status);
    }

    fn record_completion(&mut self, status_code: i32) {
        self.has_ended = true;
        let took = self.stopwatch.elapsed();
        let known_status = usize::try_from(status_code).ok().and_then(|index| names::STATUSES.get(index));
        let status = *known_status.unwrap_or(&names::STATUSES[UNKNOWN as usize]);
        let is_error = names::SERVER_ERRORS.contains(&status);

        let mut details = self.shared.details.lock();
        if status == "OK" {
            // A rejection can turn out to be the retry of a command that had succeeded.
            details.cause = None;
        }
        let Call { method, kind, has_responded, timeout, peer, trace_id, .. } = *self;
        let ended = EndedCall { method, kind, has_responded, status, took, timeout, peer, trace_id, details: &details };
        let outcome = ended.outcome();

        metrics::count_call(self.method, status, is_error, took);
        // A stream that outlives its token was not refused, and must not look like a failed authentication.
        if !is_error
            && !ended.has_outlived_credential()
            && let Some(reason) = details.reason
        {
            metrics::count_refusal(reason, self.method);
        }

        if tracing::enabled!(Level::DEBUG)
            && let Some(request_id) = &details.request_id
        {
            let table = details.table.map(|table| tracing::field::display(Uuid::from_bytes(table)));
            let micros = to_micros(took);
            self.enter(|| tracing::debug!(rpc = self.method, table, request_id, outcome, micros, "command"));
        }
        if ended.needs_line() {
            self.enter(|| ended.log());
        }

        if let Some(mut span) = self.span.take().filter(|span| span.is_recording()) {
            span.set_attributes(span_attributes(self.system, self.method, status, outcome, &details));
            if is_error {
                span.set_attribute(KeyValue::new(attribute::ERROR, status));
                span.set_status(Status::error(""));
            }
        }
    }
}

fn span_attributes(
    system: RpcSystem,
    method: &'static str,
    status: &'static str,
    outcome: &'static str,
    details: &CallDetails,
) -> impl Iterator<Item = KeyValue> {
    let named = [
        (attribute::SYSTEM, Some(system.name())),
        (attribute::METHOD, Some(method)),
        (attribute::OLD_STATUS, Some(status)),
        (attribute::CALL_OUTCOME, Some(outcome)),
        // A rejected action shows what a player meant to do.
        (attribute::ACTION, details.action.filter(|_| status == "OK")),
        (attribute::CAUSE, details.cause),
    ];
    let named = named.into_iter().filter_map(|(name, value)| Some(KeyValue::new(name, value?)));

    let to_text = |id| Uuid::from_bytes(id).to_string();
    let ids = [
        (attribute::TABLE, details.table.map(to_text)),
        (attribute::HAND_ID, details.hand_id.map(to_text)),
        (attribute::CALLER, details.caller.clone()),
        (attribute::PLAYER, details.player.clone()),
        (attribute::REQUEST_ID, details.request_id.clone()),
    ];
    let ids = ids.into_iter().filter_map(|(name, value)| Some(KeyValue::new(name, value?)));

    let numbers = [(attribute::HAND, details.hand), (attribute::EXPECTED_SEQ, details.expected_seq)];
    let numbers =
        numbers.into_iter().filter_map(|(name, value)| Some(KeyValue::new(name, i64::try_from(value?).ok()?)));

    named.chain([KeyValue::new(attribute::STATUS, system.status_code(status))]).chain(ids).chain(numbers)
}

impl Drop for Call {
    fn drop(&mut self) {
        if !self.has_ended {
            let is_late = self.timeout.is_some_and(|allowed| self.stopwatch.elapsed() + DEADLINE_TOLERANCE >= allowed);
            self.record_completion(if is_late { DEADLINE_EXCEEDED } else { CANCELLED });
        }
    }
}

static TRACER: OnceLock<SdkTracer> = OnceLock::new();

pub(super) fn install_tracer(tracer: SdkTracer) {
    // If this function is called twice, the first tracer is kept.
    let _ = TRACER.set(tracer);
}

fn tracer() -> Option<&'static SdkTracer> {
    TRACER.get()
}

/// Returns a context in which `span` is the active span.
fn context_with_span(span: SpanContext) -> Context {
    Context::new().with_remote_span_context(span)
}

/// Whether the active span of this context is sampled.
fn is_sampled(context: &Context) -> bool {
    context.span().span_context().is_sampled()
}

/// The span of one step of a call, which ends on drop. The span is boxed because every command's future holds a `Step`,
/// and few commands are traced.
#[must_use]
#[derive(Debug, Default)]
pub struct Step(Option<Box<Span>>);

impl Step {
    pub(crate) fn queue() -> Step {
        Step::start_span(span::QUEUE)
    }

    /// Starts the span in which a command is evaluated against the cached table to produce a new record.
    pub fn decide() -> Step {
        Step::start_span(span::DECIDE)
    }

    /// Starts the span for committing the record.
    pub fn commit() -> Step {
        Step::start_span(span::COMMIT)
    }

    /// Starts a span with this name, if the current call is traced.
    fn start_span(name: &'static str) -> Step {
        let Some(tracer) = tracer() else { return Step(None) };
        Step(with_trace_context(|parent| Box::new(tracer.build_with_context(SpanBuilder::from_name(name), parent))))
    }
}

/// A transaction that writes the records of several calls. Its span ends when this is dropped.
///
/// The span belongs to the trace of the first traced call, and the spans of all traced calls link to it.
#[must_use]
#[derive(Debug)]
pub struct Batch {
    commands: usize,
    stopwatch: Stopwatch,
    _span: Option<Box<Span>>,
}

impl Batch {
    /// Starts timing a batch, and links the spans in `steps` to the batch's span.
    pub fn begin<'a>(steps: impl ExactSizeIterator<Item = &'a mut Step>) -> Batch {
        let commands = steps.len();
        let stopwatch = Stopwatch::start();
        let span = tracer().and_then(|tracer| {
            let mut steps = steps.filter_map(|step| step.0.as_mut()).peekable();
            let first = context_with_span(steps.peek()?.span_context().clone());
            let size = KeyValue::new(attribute::BATCH_SIZE, i64::try_from(commands).unwrap_or(i64::MAX));
            let batch = tracer.build_with_context(SpanBuilder::from_name(span::BATCH).with_attributes([size]), &first);
            steps.for_each(|step| step.add_link(batch.span_context().clone(), Vec::new()));
            Some(Box::new(batch))
        });
        Batch { commands, stopwatch, _span: span }
    }
}

impl Drop for Batch {
    fn drop(&mut self) {
        if self.commands > 0 {
            metrics::count_batch(self.commands, self.stopwatch.elapsed());
        }
    }
}
