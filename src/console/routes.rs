//! Routes each request to its page or form. A GET request never sends a command.

use std::sync::Arc;

use axum::body::Body;
use futures_util::FutureExt;
use futures_util::future::BoxFuture;
use hyper::http::request::Parts;
use hyper::{Method, Request};

use super::http::{self, Answer, Params, Response};
use super::pages::{
    audit, csv, downloads, hand, hands, live, pairs, play, player, results, room, search, sign_in, staff, table,
    table_history, wallets,
};
use super::visit::Visit;
use super::{Console, assets, forms, guard, layout};
use crate::client::{Problem, ProblemKind};

impl Console {
    pub(crate) async fn answer(self: Arc<Self>, request: Request<Body>) -> Response {
        let (request, body) = request.into_parts();
        let answer = admit(self, &request, body).boxed().await;
        let mut response = answer.unwrap_or_else(|problem| refusal(None, &request, &problem));
        guard::add_headers(response.headers_mut());
        response
    }
}

async fn admit(console: Arc<Console>, request: &Parts, body: Body) -> Answer {
    let path = request.uri.path();
    if path == "/healthz" {
        return Ok(http::file("text/plain", "ok\n"));
    }
    guard::check(request, &console.access).map_err(|why| Problem::new(ProblemKind::NotAllowed, why))?;
    let (is_post, params) = match request.method {
        Method::GET | Method::HEAD => (false, Params::parse(request.uri.query().unwrap_or_default().as_bytes())),
        Method::POST => (true, Params::read(body).await?),
        _ => return Err(http::not_found()),
    };
    match (is_post, path, assets::at(path)) {
        (false, "/verify", Some(plain)) => Ok(live::players_page::page(console, request).await.unwrap_or(plain)),
        (false, _, Some(file)) => Ok(file),
        (false, "/sign-in", _) => Ok(sign_in::page(request, &params)),
        (true, "/sign-in", _) => Ok(sign_in::submit(&console, request, &params).await),
        (true, "/sign-out", _) => Ok(sign_in::sign_out(request)),
        _ => {
            let visit = Arc::new(Visit::begin(console, guard::token(request).as_deref(), path, params).await?);
            Ok(route(&visit, is_post).await.unwrap_or_else(|problem| refusal(Some(&visit), request, &problem)))
        }
    }
}

fn route(visit: &Arc<Visit>, is_post: bool) -> BoxFuture<'_, Answer> {
    const GET: bool = false;
    const POST: bool = true;
    let segments: Vec<&str> = visit.path.split('/').filter(|segment| !segment.is_empty()).collect();
    match (is_post, &segments[..]) {
        (GET, []) => room::page(visit).boxed(),
        (GET, ["events"]) => std::future::ready(live::shared::events(visit)).boxed(),
        (GET, ["search"]) => search::page(visit).boxed(),
        (GET, &["tables", id]) => table::page(visit, id).boxed(),
        (GET, &["tables", id, "events"]) => live::events(visit, id).boxed(),
        (GET, &["tables", id, "history"]) => table_history::page(visit, id).boxed(),
        (POST, &["tables", id, "play"]) => play::submit(visit, id).boxed(),
        (GET, ["hands"]) => hands::page(visit).boxed(),
        (GET, &["hands", id]) => hand::page(visit, id).boxed(),
        (GET, &["hands", id, "steps"]) => hand::frames(visit, id).boxed(),
        (GET, &["hands", id, file]) => downloads::file(visit, id, file).boxed(),
        (GET, ["players"]) => wallets::page(visit).boxed(),
        (GET, ["player"]) => player::page(visit).boxed(),
        (GET, ["results"]) => results::page(visit).boxed(),
        (GET, ["pair"]) => pairs::pair(visit).boxed(),
        (GET, ["suspicious"]) => pairs::suspicious(visit).boxed(),
        (GET, ["audit"]) => audit::page(visit).boxed(),
        (POST, ["audit", "reconcile"]) => audit::reconcile(visit).boxed(),
        (GET, ["staff-records"]) => staff::page(visit).boxed(),
        (GET, &["do", form]) => forms::show(visit, form).boxed(),
        (POST, &["do", form]) => forms::submit(visit, form).boxed(),
        (GET, &[file]) => csv::file(visit, file),
        _ => std::future::ready(Err(http::not_found())).boxed(),
    }
}

fn refusal(visit: Option<&Visit>, request: &Parts, problem: &Problem) -> Response {
    if problem.kind == ProblemKind::NotAuthenticated {
        return sign_in::ask(request);
    }
    // Suggest a reload, which is safe because it resends the same request ID. Filling in the form again would generate
    // a new ID.
    let may_reload = problem.kind == ProblemKind::Failed && request.method == Method::POST;
    layout::problem_page(visit, problem, may_reload)
}
