//! Lets other tasks run during a long check.

/// The number of hands that an audit checks before it yields to other tasks.
const HANDS_PER_YIELD: u32 = 4;

#[derive(Default)]
pub struct Yielder {
    hands_since_yield: u32,
}

impl Yielder {
    /// Yields to other tasks every few hands, so that other jobs can send their next reads, and so that calls to a
    /// dealer need not wait until a whole page is checked. Call this once per hand.
    pub async fn yield_periodically(&mut self) {
        self.hands_since_yield = (self.hands_since_yield + 1) % HANDS_PER_YIELD;
        if self.hands_since_yield == 0 {
            tokio::task::yield_now().await;
        }
    }
}
