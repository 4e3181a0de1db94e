//! Line numbers for error messages.

/// A text, and an index of its lines.
pub struct LineIndex<'a> {
    pub text: &'a str,
    /// The line number in the file at which the text begins.
    first: usize,
    /// The byte offset of each line after the first.
    starts: Vec<usize>,
}

impl LineIndex<'_> {
    /// Indexes a text that begins on line `first` of its file.
    pub fn new(text: &str, first: usize) -> LineIndex<'_> {
        LineIndex { text, first, starts: text.match_indices('\n').map(|(end, _)| end + 1).collect() }
    }

    /// Returns the line number in the file for a byte offset in the text.
    pub fn line_of(&self, position: usize) -> usize {
        self.first + self.starts.partition_point(|&start| start <= position)
    }
}
