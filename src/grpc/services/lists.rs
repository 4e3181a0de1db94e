//! The steps that all lists share: checking the page token, and building a large response without blocking other calls
//! or exceeding a client's message size limit.

use prost::Message;
use tokio::task::yield_now;
use tonic::{Request, Response, Status};

use crate::grpc::access::{self, PlayerFields, Requester};
use crate::grpc::convert::{ListRequest, PageTokens};
use crate::grpc::net::memory::LARGE_RESPONSE_BYTES;

/// The number of rows to convert before yielding to other tasks.
const ROWS_PER_CHUNK: usize = 50;

/// Like [`access::authorise`], but also checks that the request's page token belongs to this list.
pub(super) fn authorise_list<T: PlayerFields + ListRequest>(
    request: Request<T>,
) -> Result<(Requester, T, PageTokens<T>), Status> {
    // Authorise first, because that fills in the ID of a player who left it out.
    let (requester, mut request) = access::authorise(request)?;
    let tokens = PageTokens::check(&mut request)?;
    Ok((requester, request, tokens))
}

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
