//! Splits the text of an export into parts small enough for clients. Each part's cursor marks exactly where its text
//! ends.

use std::mem::take;

use crate::grpc::convert::{ExportCursor, PartialHand, SkippedHands};
use crate::store::HandEnd;

/// The maximum size of a part in bytes, unless the part is a single long hand.
const PART_BYTES: usize = 1 << 20;

/// The size in bytes above which one hand is split across parts. By default, clients accept messages of up to 4 MiB,
/// which must also hold the other fields.
const MAX_UNSPLIT_BYTES: usize = (4 << 20) - 1024;

pub(super) struct Part {
    pub text: String,
    /// The number of hands that end in this part.
    pub hand_count: i32,
    /// The number of voided hands that the format omitted since the previous part.
    pub omitted_voided_count: i32,
    pub cursor: ExportCursor,
}

/// Collects the text of hands and splits it into parts.
pub(super) struct PartSplitter {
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
    pub const fn partial_hand(&self) -> Option<PartialHand> {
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
    pub fn skip_voided_hand(&mut self, end: HandEnd) -> Option<Vec<Part>> {
        let full = self.add_hand(end, None)?;
        self.omitted_voided_count += 1;
        Some(full)
    }

    /// Skips an unreadable hand. The return value is the same as for [`PartSplitter::add_hand`].
    pub fn skip_unreadable_hand(&mut self, end: HandEnd) -> Option<Vec<Part>> {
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
