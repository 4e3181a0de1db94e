//! Tests the standard gRPC services: health checks and reflection.

use support::scene::Scene;
use support::wait::InTime;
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
async fn health_answers_for_every_service() {
    let scene = Scene::start().await;
    let mut health = HealthClient::new(scene.channel().await);
    for service in SERVICES {
        let service = format!("razz.dealer.v1.{service}");
        let answer = health.check(HealthCheckRequest { service }).await.expect("an answer");
        assert_eq!(answer.into_inner().status, i32::from(ServingStatus::Serving));
    }
    health.check(HealthCheckRequest::default()).await.expect("the server as a whole is healthy");
    drop(health);
    scene.stop().await;
}

/// Clients that watch a service's health are notified of a shutdown, and their streams do not delay it.
#[tokio::test]
async fn watchers_are_told_of_the_end_and_let_go() {
    let scene = Scene::start().await;
    let mut health = HealthClient::new(scene.channel().await);
    let mut watches = Vec::new();
    for service in ["", "razz.dealer.v1.DealerService"] {
        let request = HealthCheckRequest { service: service.to_owned() };
        let mut watch = health.watch(request).await.expect("a watch").into_inner();
        let first = watch.message().in_time("a message").await.expect("a message").expect("a status");
        assert_eq!(first.status(), ServingStatus::Serving);
        watches.push(watch);
    }
    let told = async {
        for mut watch in watches {
            let last = watch.message().in_time("a message").await.expect("a message").expect("a status");
            assert_eq!(last.status(), ServingStatus::NotServing);
            // The stream ends normally. If the server had to cut it off after its grace period, it would end with an
            // error.
            assert_eq!(watch.message().in_time("a message").await.expect("a good end"), None);
        }
        drop(health);
    };
    tokio::join!(scene.stop(), told);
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

            let scene = Scene::start().await;
            let mut client = ServerReflectionClient::new(scene.channel().await);
            let list = MessageRequest::ListServices(String::new());
            let ask = ServerReflectionRequest { host: String::new(), message_request: Some(list) };
            let mut answers = client.server_reflection_info(tokio_stream(ask)).await.expect("a stream").into_inner();
            let answer = answers
                .message()
                .in_time("a message")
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
            scene.stop().await;
        }
    };
}

reflects!(reflection_v1_lists_the_services, v1);
reflects!(reflection_v1alpha_lists_the_services, v1alpha);

/// Wraps `item` in a request stream with a single message.
fn tokio_stream<T: Send + Unpin + 'static>(item: T) -> impl tonic::IntoStreamingRequest<Message = T> {
    struct Once<T>(Option<T>);
    impl<T: Unpin> tonic::codegen::tokio_stream::Stream for Once<T> {
        type Item = T;
        fn poll_next(mut self: std::pin::Pin<&mut Self>, _: &mut std::task::Context<'_>) -> std::task::Poll<Option<T>> {
            std::task::Poll::Ready(self.0.take())
        }
    }
    Once(Some(item))
}
