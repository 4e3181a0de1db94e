//! Spans for the steps of a call, and for commit batches.

use std::sync::OnceLock;

use opentelemetry::trace::{Span as _, SpanBuilder, SpanContext, TraceContextExt, Tracer};
use opentelemetry::{Context, KeyValue};
use opentelemetry_sdk::trace::{SdkTracer, Span};

use super::names::{attribute, span};
use super::{call, metrics};
use crate::world::Stopwatch;

static TRACER: OnceLock<SdkTracer> = OnceLock::new();

pub(super) fn install_tracer(tracer: SdkTracer) {
    // If this function is called twice, the first tracer is kept.
    let _ = TRACER.set(tracer);
}

pub(super) fn tracer() -> Option<&'static SdkTracer> {
    TRACER.get()
}

/// Returns a context in which `span` is the active span.
pub(super) fn context_with_span(span: SpanContext) -> Context {
    Context::new().with_remote_span_context(span)
}

/// Whether the active span of this context is sampled.
pub(super) fn is_sampled(context: &Context) -> bool {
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
        Step(call::with_trace_context(|parent| {
            Box::new(tracer.build_with_context(SpanBuilder::from_name(name), parent))
        }))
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
