//! Long lists of messages: no other call waits for a whole list, and no page is too large for a client.

use prost::Message;
use tokio::task::yield_now;
use tonic::{Response, Status};

use crate::grpc::net::memory::LONG_ANSWER_BYTES;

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

/// Answers with a page of at most `size` rows. One with too many bytes is made again with fewer rows. That is rare, and
/// needs no knowledge of the list's tokens. Lists whose rows cannot have 2 kB do not need it.
pub(super) async fn page<M: Message, F: Future<Output = Result<M, Status>>>(
    mut size: u32,
    make: impl Fn(u32) -> F,
) -> Result<Response<M>, Status> {
    loop {
        let page = make(size).await?;
        let parts = page.encoded_len().div_ceil(LONG_ANSWER_BYTES);
        if parts <= 1 || size == 1 {
            return Ok(Response::new(page));
        }
        size = (size / u32::try_from(parts).unwrap_or(size)).max(1);
    }
}
