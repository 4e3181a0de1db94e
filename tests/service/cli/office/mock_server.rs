//! Tests that use a mock server for responses that a healthy, up-to-date dealer cannot be made to send.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::task::{Context, Poll};

use prost::Message;
use razz_dealer::pb;
use tonic::body::Body;
use tonic::codegen::{BoxFuture, Service, http};
use tonic::server::{Grpc, UnaryService};
use tonic::transport::Server;
use tonic::transport::server::TcpIncoming;
use tonic::{Code, Request, Response, Status};
use tonic_types::{ErrorDetails, StatusExt};

use super::{OfficeCli, assert_contains, run_expecting};

type Handler<Q, A> = dyn Fn(Q) -> Result<A, Status> + Send + Sync;

/// A mock server that handles every call with the same function, except that it lists the default currency and eur.
#[derive(Clone)]
struct MockService<Q, A>(Arc<Handler<Q, A>>);

pub(super) trait Proto: Message + Clone + Default + 'static {}
impl<T: Message + Clone + Default + 'static> Proto for T {}

struct UnaryHandler<Q, A>(Arc<Handler<Q, A>>);

impl<Q, A> UnaryService<Q> for UnaryHandler<Q, A> {
    type Response = A;
    type Future = std::future::Ready<Result<Response<A>, Status>>;

    fn call(&mut self, request: Request<Q>) -> Self::Future {
        std::future::ready(self.0(request.into_inner()).map(Response::new))
    }
}

impl<Q: Proto, A: Proto> Service<http::Request<Body>> for MockService<Q, A> {
    type Response = http::Response<Body>;
    type Error = !;
    type Future = BoxFuture<Self::Response, !>;

    fn poll_ready(&mut self, _: &mut Context<'_>) -> Poll<Result<(), !>> {
        Poll::Ready(Ok(()))
    }

    fn call(&mut self, request: http::Request<Body>) -> Self::Future {
        if request.uri().path().ends_with("/ListCurrencies") {
            let currencies = ["", "eur"].map(|name| pb::RoomCurrency { name: name.to_owned(), ..Default::default() });
            let list =
                move |(): ()| Ok(pb::ListCurrenciesResponse { currencies: currencies.to_vec(), ..Default::default() });
            let unary = UnaryHandler(Arc::new(list));
            return Box::pin(
                async move { Ok(Grpc::new(tonic_prost::ProstCodec::default()).unary(unary, request).await) },
            );
        }
        let unary = UnaryHandler(Arc::clone(&self.0));
        Box::pin(async move { Ok(Grpc::new(tonic_prost::ProstCodec::<A, Q>::default()).unary(unary, request).await) })
    }
}

pub(super) fn start_mock<Q: Proto, A: Proto>(
    handler: impl Fn(Q) -> Result<A, Status> + Send + Sync + 'static,
) -> OfficeCli {
    let incoming = TcpIncoming::bind(([127, 0, 0, 1], 0).into()).expect("a port");
    let office = OfficeCli(incoming.local_addr().expect("an address"));
    tokio::spawn(Server::builder().serve_with_incoming(MockService::<Q, A>(Arc::new(handler)), incoming));
    office
}

#[tokio::test(flavor = "multi_thread")]
#[cfg_attr(not(target_os = "linux"), ignore = "needs Linux")]
async fn listing_terminates_even_if_pages_are_endless() {
    let is_busy = AtomicBool::new(true);
    // Every other page is empty, and the first request for the third page fails.
    let office = start_mock(move |request: pb::ListWalletsRequest| {
        let page: i64 = request.page_token.parse().unwrap_or_default();
        if page == 2 && is_busy.swap(false, Ordering::Relaxed) {
            return Err(Status::unavailable("busy"));
        }
        let wallets = (page % 2 == 1).then(|| pb::Wallet { balance: page, ..Default::default() }).into_iter().collect();
        Ok(pb::ListWalletsResponse { wallets, next_page_token: (page + 1).to_string() })
    });

    assert_eq!(office.column("wallets --limit 3", "balance"), [1, 3, 5]);

    // The listing also ends at a closed pipe, and at a full disk.
    let mut closed = office.command("wallets --csv");
    let mut full = office.command("wallets --json");
    closed.stdout(std::io::pipe().expect("a pipe").1);
    assert_eq!(run_expecting(closed, 0).err, "");
    full.stdout(std::fs::File::create("/dev/full").expect("a full disk"));
    assert_contains(&run_expecting(full, 3).err, &["cannot be written"]);
}

#[tokio::test(flavor = "multi_thread")]
async fn unbalanced_books_exit_with_code_1() {
    let office = start_mock(|(): ()| {
        Ok(pb::GetBooksResponse { in_wallets: 100_000, difference: -100_000, ..Default::default() })
    });

    for (format, figure) in [("", " -100,000\n"), (" --csv", ",-100000,0\r\n"), (" --json", "\"difference\":-100000}")]
    {
        let ended = office.run(&format!("report books{format}"), 1);
        assert_contains(&ended.out, &[figure]);
        assert_contains(&ended.err, &["differ by -100,000", "reconcile"]);
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn suspicious_pairs_report_includes_its_caveat_in_text_and_json() {
    let office = start_mock(|(): ()| {
        let suspicion = pb::Suspicion {
            r#type: pb::SuspicionType::SoftPlay.into(),
            text: "They bet\u{1b} in 3 of 90.".to_owned(),
            value: -0.5,
            hand_ids: vec!["h1".to_owned(), "h2".to_owned()],
            ..Default::default()
        };
        let player_id = "-ann".to_owned();
        let other_player_id = "bob".to_owned();
        let suspicions = vec![suspicion];
        let pairs = vec![pb::PlayerPair { player_id, other_player_id, net_flow: -7, suspicions, ..Default::default() }];
        let coverage = Some(pb::ReportCoverage { entry_count: 9, pending_count: 4, unreadable_count: 2 });
        Ok(pb::ListSuspiciousPairsResponse { pairs, coverage, ..Default::default() })
    });

    let cases: [(&str, &[&str]); 3] = [
        ("", &["(incomplete)", "7 from bob to -ann", r"Possible soft play: They bet\u{1b} in", "look at h2"]),
        (" --csv", &["\n'-ann,bob,0,-7,soft_play,-0.5,", ",h1 h2\r\n"]),
        (" --json", &[r#""pending_count":4"#, r#""hand_ids":["h1","h2"]"#]),
    ];

    for (format, parts) in cases {
        let ended = office.run(&format!("report suspicious{format}"), 2);
        assert_contains(&ended.out, parts);
        assert_contains(&ended.err, &["not counted yet: 4", "cannot be read: 2"]);
        assert_eq!(ended.out.contains("a reason to look, never a proof"), format != " --csv", "{format}");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn error_explains_when_dealer_is_too_old() {
    let details = ErrorDetails::with_error_info("METHOD_NOT_FOUND", "razz.dealer.v1", []);
    for status in [Status::with_error_details(Code::Unimplemented, "", details), Status::unimplemented("")] {
        let office = start_mock::<(), ()>(move |()| Err(status.clone()));
        assert_contains(&office.run("report rake", 2).err, &["too old for this command"]);
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn rpc_error_maps_to_hint_and_exit_code() {
    let cases =
        [(Code::Unauthenticated, "NOT_AUTHENTICATED", 2, "--token-file"), (Code::Unavailable, "", 3, "127.0.0.1")];

    for (code, reason, exit_code, advice) in cases {
        let details = ErrorDetails::with_error_info(reason, "razz.dealer.v1", []);
        let office =
            start_mock::<(), ()>(move |()| Err(Status::with_error_details(code, "its words", details.clone())));
        assert_contains(&office.run("tables", exit_code).err, &[advice, "its words"]);
    }
}

#[test]
fn unresponsive_dealer_times_out_with_code_3() {
    let silent = std::net::TcpListener::bind("127.0.0.1:0").expect("a port");
    let office = OfficeCli(silent.local_addr().expect("an address"));
    assert_contains(&office.run("report suspicious --timeout 1", 3).err, &["within 1s", "--timeout"]);
}

#[tokio::test(flavor = "multi_thread")]
async fn capped_sum_gets_one_warning_in_every_format() {
    for (sum, warnings) in [(i64::MAX, 1), (i64::MAX - 1, 0)] {
        let totals = start_mock(move |_: pb::GetBooksRequest| {
            Ok(pb::GetBooksResponse { deposits: sum, withdrawals: sum, ..Default::default() })
        });
        let rows = start_mock(move |_: pb::ListBalancesRequest| {
            let balances = vec![pb::PlayerBalance { total: sum, ..Default::default() }; 2];
            Ok(pb::ListBalancesResponse { balances, ..Default::default() })
        });

        for (office, line) in [(&totals, "report books"), (&rows, "report balances --at now")] {
            for format in ["", " --csv", " --json"] {
                let errors = office.run(&format!("{line} --currency eur{format}"), 0).err;
                assert_eq!(errors.matches("a sum is capped").count(), warnings, "{line}{format}: {errors}");
            }
        }
    }
}
