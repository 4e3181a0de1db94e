//! Tests which calls wait for which permits, and what they are charged.

use std::future::{pending, ready};
use std::time::Duration;

use tokio::time::timeout;
use tower::service_fn;

use super::{REQUEST_TIMEOUT, *};
use crate::grpc::layers::limits::{Allowance, Allowances};
use crate::grpc::net::memory::MAX_REQUEST_BYTES;
use crate::identity::Role;

const WAIT: Duration = Duration::from_millis(200);
const LIST: &str = "/razz.dealer.v1.TableService/ListTables";

fn empty_request(path: &str, peer: &Peer) -> Request<Body> {
    let mut request = Request::new(Body::empty());
    *request.uri_mut() = path.parse().expect("a path");
    request.extensions_mut().insert(peer.clone());
    request
}

/// If cancelled calls were not throttled, a client could start and cancel calls without limit.
#[tokio::test]
async fn cancelled_call_counts_against_read_rate_limit() {
    let peer = Peer::default();

    // `now_or_never` drops a call that has not finished, which cancels it.
    let silent = BudgetLayer::default().layer(service_fn(|_| pending::<Result<Response<Body>, !>>()));
    assert!(silent.oneshot(empty_request("/any", &peer)).now_or_never().is_none());
    assert!(peer.budget.take_wasted_bytes() > 0);

    let quick = BudgetLayer::default().layer(service_fn(|_| ready(Ok::<_, !>(Response::new(Body::empty())))));
    assert!(quick.oneshot(empty_request("/any", &peer)).now_or_never().is_some());
    assert_eq!(peer.budget.take_wasted_bytes(), 0);
}

/// With a limit of three, the first three list calls start and never finish, so the fourth has to wait.
#[tokio::test(start_paused = true)]
async fn concurrent_list_calls_are_limited_per_caller() {
    let all = Allowance { rate: 0, calls: 1_000, streams: 0 };
    let callers = Arc::new(CallerLimits::new(Allowances { player: all, platform: all, lists: 3 }));
    let (begun, mut lists) = tokio::sync::mpsc::unbounded_channel();
    let slow = service_fn(move |_| {
        begun.send(()).expect("the test listens");
        pending::<Result<Response<Body>, !>>()
    });
    let service = BudgetLayer(Some(callers)).layer(slow);

    // Use a separate connection for each call, because each connection also limits its list calls.
    let call = || tokio::spawn(service.clone().oneshot(empty_request(LIST, &Peer::default())));
    let calls: Vec<_> = (0..4).map(|_| call()).collect();
    for _ in 0..3 {
        timeout(REQUEST_TIMEOUT, lists.recv()).await.expect("the list begins");
    }

    assert!(timeout(WAIT, lists.recv()).await.is_err(), "one list too many");

    // `ListTables` is a lobby call, so a cancelled call keeps its permit until the database is done.
    calls.iter().for_each(tokio::task::JoinHandle::abort);
    let _next = call();
    assert!(timeout(WAIT, lists.recv()).await.is_err(), "cancelled lists still count");
}

#[tokio::test]
async fn finished_list_call_releases_its_permit() {
    let all = Allowance { rate: 0, calls: 1_000, streams: 0 };
    let callers = Arc::new(CallerLimits::new(Allowances { player: all, platform: all, lists: 1 }));
    let list = service_fn(|_| ready(Ok::<_, !>(Response::new(Body::empty()))));
    let service = BudgetLayer(Some(Arc::clone(&callers))).layer(list);

    let _unread = service.oneshot(empty_request(LIST, &Peer::default())).await.expect("a response");

    let next_call = callers.try_begin_call(None, None, false).expect("a call");
    assert!(next_call.acquire_list_permit(Kind::Lobby).now_or_never().is_some());
}

/// A connection that several callers share. Each may run one list of a kind, and no call ever finishes.
struct SharedConnection {
    peer: Peer,
    layer: BudgetLayer,
}

#[derive(PartialEq, Debug)]
enum Progress {
    Waiting,
    Running,
    Rejected,
}

impl SharedConnection {
    fn new() -> SharedConnection {
        let all = Allowance { rate: 0, calls: 1_000, streams: 1_000 };
        let callers = CallerLimits::new(Allowances { player: all, platform: all, lists: 1 });
        SharedConnection { peer: Peer::default(), layer: BudgetLayer(Some(Arc::new(callers))) }
    }

    async fn start_call(&self, caller: &str, path: &str, body: Body) -> Progress {
        let mut request = empty_request(path, &self.peer).map(|_| body);
        let caller = Caller::new(caller, vec![Role::Platform], None).expect("a caller");
        request.extensions_mut().insert(Arc::new(caller));

        let (sender, mut begun) = tokio::sync::mpsc::unbounded_channel();
        let endless = service_fn(move |_| {
            _ = sender.send(());
            pending::<Result<Response<Body>, !>>()
        });
        tokio::spawn(self.layer.layer(endless).oneshot(request));

        match timeout(Duration::from_millis(1), begun.recv()).await {
            Ok(Some(())) => Progress::Running,
            Ok(None) => Progress::Rejected,
            Err(_) => Progress::Waiting,
        }
    }
}

#[tokio::test(start_paused = true)]
async fn calls_that_wait_for_their_body_or_their_caller_hold_no_permit_of_the_connection() {
    const MORE_THAN_ANY_LIMIT: usize = 110;
    let late: fn() -> Body = || Body::new(StreamBody::new(stream::pending::<Result<Frame<Bytes>, Status>>()));
    for (method, body) in [
        ("TableService/ListTables", late),
        ("TableService/ListTables", Body::empty),
        ("HistoryService/ListHands", late),
        ("HistoryService/ListHands", Body::empty),
        ("ReportService/ListSessions", late),
        ("ReportService/ListSessions", Body::empty),
        ("HistoryService/GetHandHistory", late),
        ("HistoryService/ExportHands", late),
        ("WatchService/WatchTable", late),
    ] {
        let connection = SharedConnection::new();
        let path = format!("/razz.dealer.v1.{method}");

        for _ in 0..MORE_THAN_ANY_LIMIT {
            connection.start_call("bob", &path, body()).await;
        }

        assert_eq!(connection.start_call("ann", &path, Body::empty()).await, Progress::Running, "{method}");
        assert!(connection.peer.budget.wait_until_full().now_or_never().is_none(), "{method}");
    }
}

#[tokio::test(start_paused = true)]
async fn requests_that_wait_for_a_permit_hold_at_most_a_mebibyte() {
    const FITTING: usize = 1024 * 1024 / MAX_REQUEST_BYTES;
    let longest = || Body::new(Full::<Bytes>::from(vec![0; MAX_REQUEST_BYTES]));
    for path in [LIST, "/razz.dealer.v1.HistoryService/ExportHands"] {
        let connection = SharedConnection::new();
        while connection.start_call("bob", path, Body::empty()).await == Progress::Running {}

        for _ in 0..FITTING {
            assert_eq!(connection.start_call("bob", path, longest()).await, Progress::Waiting, "{path}");
        }

        assert_eq!(connection.start_call("bob", path, longest()).await, Progress::Rejected, "{path}");
    }
}
