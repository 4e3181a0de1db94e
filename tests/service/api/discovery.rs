//! Tests the standard gRPC services: health checks and reflection.

use support::test_server::TestServer;
use support::wait::WithTimeout;
use tonic_health::pb::health_client::HealthClient;
use tonic_health::pb::{HealthCheckRequest, health_check_response::ServingStatus};

const SERVICES: [&str; 8] = [
    "DealerService",
    "TableService",
    "WalletService",
    "FairnessService",
    "HistoryService",
    "AuditService",
    "WatchService",
    "ServerService",
];

#[tokio::test]
async fn health_check_reports_every_service_as_serving() {
    let server = TestServer::start().await;
    let mut health = HealthClient::new(server.channel().await);

    for service in SERVICES {
        let service = format!("razz.dealer.v1.{service}");
        let response = health.check(HealthCheckRequest { service }).await.expect("an answer");
        assert_eq!(response.into_inner().status, i32::from(ServingStatus::Serving));
    }
    health.check(HealthCheckRequest::default()).await.expect("the server as a whole is healthy");

    drop(health);
    server.stop().await;
}

/// Clients that watch a service's health are notified of a shutdown, and their streams do not delay it.
#[tokio::test]
async fn health_watch_reports_shutdown_and_ends_cleanly() {
    let server = TestServer::start().await;
    let mut health = HealthClient::new(server.channel().await);
    let mut watches = Vec::new();
    for service in ["", "razz.dealer.v1.DealerService"] {
        let request = HealthCheckRequest { service: service.to_owned() };
        let mut watch = health.watch(request).await.expect("a watch").into_inner();
        let first = watch.message().with_timeout("a message").await.expect("a message").expect("a status");
        assert_eq!(first.status(), ServingStatus::Serving);
        watches.push(watch);
    }

    let check_watches = async {
        for mut watch in watches {
            let last = watch.message().with_timeout("a message").await.expect("a message").expect("a status");
            assert_eq!(last.status(), ServingStatus::NotServing);
            // The stream ends normally. If the server had to cut it off after its grace period, it would end with an
            // error.
            assert_eq!(watch.message().with_timeout("a message").await.expect("a good end"), None);
        }
        drop(health);
    };
    tokio::join!(server.stop(), check_watches);
}

/// Defines a test that the given version of server reflection lists all services.
macro_rules! reflects {
    ($test:ident, $version:ident) => {
        #[tokio::test]
        async fn $test() {
            use tonic_reflection::pb::$version::ServerReflectionRequest;
            use tonic_reflection::pb::$version::server_reflection_client::ServerReflectionClient;
            use tonic_reflection::pb::$version::server_reflection_request::MessageRequest;
            use tonic_reflection::pb::$version::server_reflection_response::MessageResponse;

            let server = TestServer::start().await;
            let mut client = ServerReflectionClient::new(server.channel().await);
            let list = MessageRequest::ListServices(String::new());
            let ask = ServerReflectionRequest { host: String::new(), message_request: Some(list) };

            let mut answers =
                client.server_reflection_info(single_request_stream(ask)).await.expect("a stream").into_inner();
            let answer = answers
                .message()
                .with_timeout("a message")
                .await
                .expect("an answer")
                .and_then(|answer| answer.message_response);

            let Some(MessageResponse::ListServicesResponse(list)) = answer else { panic!("{answer:?}") };
            let names: Vec<String> = list.service.into_iter().map(|service| service.name).collect();
            for service in SERVICES {
                let name = format!("razz.dealer.v1.{service}");
                assert!(names.contains(&name), "{name} is not in {names:?}");
            }

            drop((answers, client));
            server.stop().await;
        }
    };
}

reflects!(reflection_v1_lists_the_services, v1);
reflects!(reflection_v1alpha_lists_the_services, v1alpha);

/// Wraps `item` in a request stream with a single message.
fn single_request_stream<T: Send + Unpin + 'static>(item: T) -> impl tonic::IntoStreamingRequest<Message = T> {
    struct Once<T>(Option<T>);
    impl<T: Unpin> tonic::codegen::tokio_stream::Stream for Once<T> {
        type Item = T;
        fn poll_next(mut self: std::pin::Pin<&mut Self>, _: &mut std::task::Context<'_>) -> std::task::Poll<Option<T>> {
            std::task::Poll::Ready(self.0.take())
        }
    }
    Once(Some(item))
}
