//! Reads a list page by page.

use super::calls::ListCall;

/// Follows the page tokens of a list, beginning with that of its request.
pub(crate) struct Pager<L> {
    request: L,
    is_done: bool,
}

impl<L: ListCall> Pager<L> {
    pub const fn new(request: L) -> Pager<L> {
        Pager { request, is_done: false }
    }

    /// Fetches the next page with `call`, or returns `None` after the last one. A page can be empty although more
    /// follow. After an error, the next call asks for the same page.
    pub async fn next<F, E>(&mut self, call: impl FnOnce(L) -> F) -> Result<Option<L::Response>, E>
    where
        F: Future<Output = Result<L::Response, E>>,
    {
        if self.is_done {
            return Ok(None);
        }
        let page = call(self.request.clone()).await?;
        self.continue_at(L::next_page_token(&page));
        Ok(Some(page))
    }

    pub const fn is_done(&self) -> bool {
        self.is_done
    }

    pub fn set_page_size(&mut self, size: i32) {
        *self.request.page_fields().0 = size;
    }

    /// Continues with this page token. An empty one ends the list.
    pub fn continue_at(&mut self, token: &str) {
        token.clone_into(self.request.page_fields().1);
        self.is_done = token.is_empty();
    }
}
