//! Long lists of messages are made piece by piece, so that no other call waits for the whole list.

use tokio::task::yield_now;

/// How many messages are made at once. Then it is the turn of others.
const AT_ONCE: usize = 50;

/// Makes a message of each row.
pub(super) async fn each<T: Sync, M: Send>(rows: &[T], message: impl Fn(&T) -> M + Send) -> Vec<M> {
    let mut messages = Vec::with_capacity(rows.len());
    for piece in rows.chunks(AT_ONCE) {
        if !messages.is_empty() {
            yield_now().await;
        }
        messages.extend(piece.iter().map(&message));
    }
    messages
}
