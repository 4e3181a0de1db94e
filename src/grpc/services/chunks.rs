//! Builds large responses for the `List` methods, without blocking other calls or exceeding a client's message size
//! limit.

use prost::Message;
use tokio::task::yield_now;
use tonic::{Response, Status};

use crate::grpc::net::memory::LARGE_RESPONSE_BYTES;

/// The number of rows to convert before yielding to other tasks.
const ROWS_PER_CHUNK: usize = 50;

/// Converts each row into a message, yielding to other tasks between chunks.
pub(super) async fn convert_in_chunks<T: Sync, M: Send>(rows: &[T], message: impl Fn(&T) -> M + Send) -> Vec<M> {
    let mut messages = Vec::with_capacity(rows.len());
    for chunk in rows.chunks(ROWS_PER_CHUNK) {
        if !messages.is_empty() {
            yield_now().await;
        }
        messages.extend(chunk.iter().map(&message));
    }
    messages
}

/// Responds with a page of at most `size` rows. In the rare case that the encoded page is too large, builds it again
/// with fewer rows. This approach works with any kind of page token. A list does not need this function if its rows are
/// always under 2 kB.
pub(super) async fn build_size_limited_page<M: Message, F: Future<Output = Result<M, Status>>>(
    mut size: u32,
    build_page: impl Fn(u32) -> F,
) -> Result<Response<M>, Status> {
    loop {
        let page = build_page(size).await?;
        let parts = page.encoded_len().div_ceil(LARGE_RESPONSE_BYTES);
        if parts <= 1 || size == 1 {
            return Ok(Response::new(page));
        }
        size = (size / u32::try_from(parts).unwrap_or(size)).max(1);
    }
}
