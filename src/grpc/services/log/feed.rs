//! Handles `WatchLog`, which streams the feed.

use std::pin::Pin;
use std::sync::Arc;

use futures_util::Stream;
use futures_util::stream::try_unfold;
use tonic::{Request, Status};

use crate::dealer::Dealer;
use crate::grpc::{access, convert, status};
use crate::identity::Role;
use crate::pb;

pub(super) type ResponseStream = Pin<Box<dyn Stream<Item = Result<pb::WatchLogResponse, Status>> + Send>>;

pub(super) async fn watch_log(
    dealer: &Arc<Dealer>,
    request: Request<pb::WatchLogRequest>,
) -> Result<ResponseStream, Status> {
    let (requester, request) = access::authorise(request)?;
    let (is_auditor, sees_actors) = (requester.caller.is(Role::Auditor), requester.can_see_actors());
    let start = convert::feed_start(&request).ok_or_else(status::invalid_feed_token)?;
    let watch = Arc::clone(dealer).watch_log(start).await?;
    Ok(Box::pin(try_unfold(watch, move |watch| async move {
        let (entries, actors, watch) = watch.next(sees_actors).await?;
        Ok(Some((convert::feed_page(entries, &actors, watch.cursor(), is_auditor), watch)))
    })))
}
