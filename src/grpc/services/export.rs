//! Runs an export and streams the responses of `ExportHands`.

use std::mem::take;
use std::sync::Arc;

use tokio::sync::mpsc;
use tokio_stream::wrappers::ReceiverStream;
use tonic::Status;
use tonic_types::{ErrorDetails, StatusExt};

use crate::dealer::{Dealer, DealerError, Export};
use crate::grpc::convert::{self, ExportCursor, PartialHand, SkippedHands, ValidateAll};
use crate::grpc::status::{DOMAIN, internal_error, invalid_export_token};
use crate::ledger::HandId;
use crate::pb::{self, ExportFormat};
use crate::store::{CallReads, HandEnd};
use crate::telemetry::LineClass;
use crate::world::panics::catch_panics;

type ExportItem = Result<pb::ExportHandsResponse, Status>;

pub(super) type ResponseStream = ReceiverStream<ExportItem>;

/// The number of parts of an export that can be queued for a slow caller. The next part is not read from the store
/// until the queue has room.
const QUEUE_CAPACITY: usize = 1;

/// The maximum number of damaged hands that an error lists in its metadata. Clients accept only 8 KiB of trailers.
const MAX_HANDS_IN_METADATA: usize = 80;

/// The maximum number of damaged hands that an error lists in its message, which is also a trailer.
const MAX_HANDS_IN_MESSAGE: usize = 5;

/// Starts an export, which stops early if the caller disconnects.
pub(in crate::grpc) fn start_export(
    dealer: &Arc<Dealer>,
    request: &pb::ExportHandsRequest,
    sees_actors: bool,
) -> Result<ResponseStream, Status> {
    let filter = request.filter.clone();
    let (format, query, viewer) = (
        convert::parse_export_format(request.format),
        convert::parse_hand_filter(filter.as_ref()),
        convert::parse_viewer(&request.as_player),
    )
        .all()?;
    let cursor =
        convert::decode_export_token(filter.as_ref(), &request.resume_token).ok_or_else(invalid_export_token)?;

    let head = if request.resume_token.is_empty() { format.file_header(&query.currencies) } else { String::new() };
    let export = dealer
        .begin_export(query, viewer, cursor.after)
        .with_table_lookup(format.needs_table_details())
        .with_actors(sees_actors && format.has_actors());

    let (sender, receiver) = mpsc::channel(QUEUE_CAPACITY);
    let dealer = Arc::clone(dealer);
    let output = PartSender { filter, sender };
    let splitter = PartSplitter::new(&head, cursor);

    tokio::spawn(CallReads::current().track(async move {
        let result = tokio::select! {
            result = catch_panics(stream_exported_hands(&dealer, export, format, splitter, &output)) => result,
            () = output.sender.closed() => return,
        };
        // Send an error after a panic, so that the stream does not look complete.
        if let Err(status) = result.unwrap_or_else(|| Err(internal_error())) {
            // Sending fails only if the caller has disconnected.
            let _ = output.sender.send(Err(status)).await;
        }
    }));
    Ok(ReceiverStream::new(receiver))
}

struct PartSender {
    filter: Option<pb::HandFilter>,
    sender: mpsc::Sender<ExportItem>,
}

impl PartSender {
    async fn send(&self, parts: impl IntoIterator<Item = Part>) -> Result<(), Status> {
        for Part { text, hand_count, omitted_voided_count, cursor } in parts {
            let resume_token = convert::encode_export_token(self.filter.as_ref(), cursor);
            let currency = self.filter.as_ref().map_or_default(|filter| filter.currency.clone());
            let response = pb::ExportHandsResponse { text, hand_count, resume_token, currency, omitted_voided_count };
            self.sender.send(Ok(response)).await.map_err(|_| Status::cancelled("the caller has disconnected"))?;
        }
        Ok(())
    }
}

async fn stream_exported_hands(
    dealer: &Dealer,
    mut export: Export,
    format: ExportFormat,
    mut splitter: PartSplitter,
    output: &PartSender,
) -> Result<(), Status> {
    // A resumed export may have skipped hands already. Its cursor keeps only the ID of the first one.
    let mut skipped_ids = Vec::from_iter(splitter.skipped().map(|skipped| skipped.first));
    let mut first_error = None;

    while let Some(hands) = dealer.export_batch(&mut export).await? {
        for (end, hand) in hands {
            let full_parts = match hand {
                Ok(hand) => {
                    // If an older release sent the beginning of this hand, the rest must be in that release's format.
                    let text = format
                        .format_legacy_hand(&hand.history, splitter.partial_hand())
                        .or_else(|| format.format_hand(export.viewer(), export.currencies(), hand));
                    if text.is_some() { splitter.add_hand(end, text) } else { splitter.skip_voided_hand(end) }
                }
                Err(error) => {
                    if LineClass::Storage.admit("HAND_UNREADABLE", &end.hand.to_string()) {
                        tracing::error!(hand = %end.hand, %error, "skipping a hand that cannot be exported");
                    }
                    if skipped_ids.len() < MAX_HANDS_IN_METADATA {
                        skipped_ids.push(end.hand);
                    }
                    first_error.get_or_insert(error);
                    splitter.skip_unreadable_hand(end)
                }
            };
            // `None` means that the resume token points into a text that does not match this hand.
            output.send(full_parts.ok_or_else(invalid_export_token)?).await?;
        }
        output.send(splitter.flush()).await?;
    }

    let skipped = splitter.skipped();
    output.send(splitter.finish()).await?;
    match skipped {
        Some(skipped) => Err(skipped_hands_status(skipped, &skipped_ids, first_error)),
        None => Ok(()),
    }
}

/// Returns the error that ends an export which skipped damaged hands. The error takes its code and reason from `cause`.
fn skipped_hands_status(skipped: SkippedHands, listed: &[HandId], cause: Option<DealerError>) -> Status {
    let cause = cause.unwrap_or_else(|| DealerError::Corrupt("see the dealer's log for details".to_owned()));
    let cause = Status::from(cause);
    let ids: Vec<String> = listed.iter().map(ToString::to_string).collect();
    let first = &ids[..ids.len().min(MAX_HANDS_IN_MESSAGE)];
    let more = skipped.count.saturating_sub(first.len() as u64);
    let more = if more == 0 { String::new() } else { format!(" and {more} more") };
    let why: String = cause.message().chars().take(200).collect();
    let message = format!("all hands were exported except {}{more}: {why}", first.join(", "));
    let (reason, mut metadata) = cause.get_details_error_info().map_or_default(|info| (info.reason, info.metadata));
    metadata.extend([("hand_ids".to_owned(), ids.join(",")), ("count".to_owned(), skipped.count.to_string())]);
    let details = ErrorDetails::with_error_info(reason, DOMAIN, metadata);
    Status::with_error_details_and_metadata(cause.code(), message, details, cause.metadata().clone())
}

// Splits the text of an export into parts small enough for clients. Each part's cursor marks exactly where its text
// ends.

/// The maximum size of a part in bytes, unless the part is a single long hand.
const PART_BYTES: usize = 1 << 20;

/// The size in bytes above which one hand is split across parts. By default, clients accept messages of up to 4 MiB,
/// which must also hold the other fields.
const MAX_UNSPLIT_BYTES: usize = (4 << 20) - 1024;

struct Part {
    pub text: String,
    /// The number of hands that end in this part.
    pub hand_count: i32,
    /// The number of voided hands that the format omitted since the previous part.
    pub omitted_voided_count: i32,
    pub cursor: ExportCursor,
}

/// Collects the text of hands and splits it into parts.
struct PartSplitter {
    /// The text of the part that is being filled.
    buffer: String,
    hand_count: i32,
    omitted_voided_count: i32,
    cursor: ExportCursor,
    /// The cursor of the last part that was returned.
    sent: ExportCursor,
}

impl PartSplitter {
    pub fn new(head: &str, cursor: ExportCursor) -> PartSplitter {
        PartSplitter { buffer: head.to_owned(), hand_count: 0, omitted_voided_count: 0, cursor, sent: cursor }
    }

    /// Returns the position within the next hand, if the export was resumed in the middle of it.
    const fn partial_hand(&self) -> Option<PartialHand> {
        self.cursor.partial
    }

    pub const fn skipped(&self) -> Option<SkippedHands> {
        self.cursor.skipped
    }

    /// Adds the next hand, and returns the parts that are now full. `text` is `None` if the hand is skipped.
    /// Returns `None` if the export was resumed in the middle of this hand, but `text` does not match the cursor.
    pub fn add_hand(&mut self, end: HandEnd, text: Option<String>) -> Option<Vec<Part>> {
        let is_written = text.is_some();
        let text = text.unwrap_or_default();
        let hand_length = text.len();
        let mut unsent = match self.cursor.partial {
            Some(partial) if partial.length != hand_length => return None,
            Some(partial) => text.get(partial.sent..)?,
            None => &text,
        };

        let mut full_parts = Vec::new();
        if !self.buffer.is_empty() && self.buffer.len() + unsent.len() > PART_BYTES {
            full_parts.push(self.take_part());
        }

        // Split a hand only if it is too long for one message.
        let must_split = hand_length > MAX_UNSPLIT_BYTES;
        while must_split && unsent.len() > PART_BYTES {
            let (chunk, later) = unsent.split_at(unsent.floor_char_boundary(PART_BYTES));
            unsent = later;
            self.buffer.push_str(chunk);
            self.cursor.partial = Some(PartialHand { sent: hand_length - unsent.len(), length: hand_length });
            full_parts.push(self.take_part());
        }

        self.buffer.push_str(unsent);
        self.hand_count += i32::from(is_written);
        (self.cursor.after, self.cursor.partial) = (end, None);
        Some(full_parts)
    }

    /// Skips a voided hand. The return value is the same as for [`PartSplitter::add_hand`].
    fn skip_voided_hand(&mut self, end: HandEnd) -> Option<Vec<Part>> {
        let full = self.add_hand(end, None)?;
        self.omitted_voided_count += 1;
        Some(full)
    }

    /// Skips an unreadable hand. The return value is the same as for [`PartSplitter::add_hand`].
    fn skip_unreadable_hand(&mut self, end: HandEnd) -> Option<Vec<Part>> {
        let full = self.add_hand(end, None)?;
        let skipped = self.cursor.skipped.get_or_insert(SkippedHands { first: end.hand, count: 0 });
        skipped.count = skipped.count.saturating_add(1);
        Some(full)
    }

    /// Returns the current part, if the cursor has advanced since the previous part.
    pub fn flush(&mut self) -> Option<Part> {
        (self.cursor != self.sent).then(|| self.take_part())
    }

    /// Returns a final part if one is needed, either to send the header of an empty export or to clear the skipped
    /// hands from the cursor. They are cleared because they are about to be reported, and a resumed export must not
    /// report them again.
    pub fn finish(mut self) -> Option<Part> {
        self.cursor.skipped = None;
        (self.cursor != self.sent || !self.buffer.is_empty()).then(|| self.take_part())
    }

    fn take_part(&mut self) -> Part {
        self.sent = self.cursor;
        Part {
            text: take(&mut self.buffer),
            hand_count: take(&mut self.hand_count),
            omitted_voided_count: take(&mut self.omitted_voided_count),
            cursor: self.cursor,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn split_export(hands: &[String], from: ExportCursor) -> Option<Vec<Part>> {
        let mut parts = PartSplitter::new("", from);
        let mut all = Vec::new();
        for (number, text) in (1..).zip(hands).filter(|(number, _)| *number > from.after.number) {
            all.extend(parts.add_hand(HandEnd { number, ..HandEnd::default() }, Some(text.clone()))?);
        }
        all.extend(parts.finish());
        Some(all)
    }

    fn join_text(parts: &[Part]) -> String {
        parts.iter().map(|part| part.text.as_str()).collect()
    }

    #[test]
    fn export_can_resume_after_any_part() {
        // `PART_BYTES` is not a multiple of three, so the split falls inside a three-byte character.
        let hands = [
            "a".to_owned(),
            "雷".repeat(MAX_UNSPLIT_BYTES / 2),
            "b".repeat(MAX_UNSPLIT_BYTES),
            "c".repeat(PART_BYTES),
            "d".to_owned(),
        ];

        let parts = split_export(&hands, ExportCursor::default()).expect("parts");
        assert!(join_text(&parts) == hands.concat() && parts.iter().all(|part| part.text.len() <= MAX_UNSPLIT_BYTES));
        assert!(parts.iter().any(|part| part.text == hands[2]), "a hand that fits stays whole");
        assert_eq!(parts.iter().map(|part| part.hand_count).sum::<i32>(), 5);

        for (at, part) in parts.iter().enumerate() {
            assert!(
                join_text(&split_export(&hands, part.cursor).expect("parts")) == join_text(&parts[at + 1..]),
                "part {at}"
            );
        }

        let other = ["a".to_owned(), "x".repeat(2 * MAX_UNSPLIT_BYTES)];
        assert!(split_export(&other, parts[1].cursor).is_none(), "the rest of another text is refused");
    }
}
