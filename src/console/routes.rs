//! Routes each request to its page or form. A GET request never sends a command.

use std::sync::Arc;

use axum::body::Body;
use futures_util::FutureExt;
use futures_util::future::BoxFuture;
use hyper::http::request::Parts;
use hyper::{Method, Request};

use super::context::PageContext;
use super::http::{self, PageResult, Params, Response};
use super::pages::table::{self, play};
use super::pages::{
    audit, books, csv, downloads, hand, hands, home, live, pairs, payments, player, results, room, search, sign_in,
    staff, table_history, wallets,
};
use super::{Console, assets, currencies, forms, guard, layout};
use crate::client::{Problem, ProblemKind};
use crate::identity::Role;
use crate::telemetry;

impl Console {
    pub(crate) async fn handle_request(self: Arc<Self>, request: Request<Body>) -> Response {
        let (request, body) = request.into_parts();
        let result = authenticate_and_route(self, &request, body).boxed().await;
        let mut response = result.unwrap_or_else(|problem| error_response(None, &request, &problem));
        guard::add_security_headers(response.headers_mut());
        response
    }
}

async fn authenticate_and_route(console: Arc<Console>, request: &Parts, body: Body) -> PageResult {
    let path = request.uri.path();
    if path == "/healthz" {
        return Ok(http::file_response("text/plain", "ok\n"));
    }

    if let Err(why) = guard::check_host_and_origin(request, &console.access) {
        let host = request.uri.authority().map_or_else(|| guard::header(request, "host"), |it| it.host());
        telemetry::log_denied_page(request.extensions.get().copied(), why, host, guard::header(request, "origin"));
        return Err(Problem::new(ProblemKind::NotAllowed, why));
    }
    let (is_post, params) = match request.method {
        Method::GET | Method::HEAD => (false, Params::parse(request.uri.query().unwrap_or_default().as_bytes())),
        Method::POST => (true, Params::read(body).await?),
        _ => return Err(http::not_found()),
    };

    match (is_post, path, assets::response_for(path)) {
        (false, "/verify", Some(plain)) => Ok(live::players_page(console, request).await.unwrap_or(plain)),
        (false, _, Some(file)) => Ok(file),
        (false, "/sign-in", _) => Ok(sign_in::page(request, &params)),
        (true, "/sign-in", _) => Ok(sign_in::submit(&console, request, &params).await),
        (true, "/sign-out", _) => Ok(sign_in::sign_out(request)),
        _ => {
            let token = guard::token_from_cookie(request);
            let mut page = PageContext::new(console, request, token.as_deref(), params).await?;
            currencies::select_currency(&mut page).boxed().await;
            let page = Arc::new(page);
            Ok(route(&page, is_post).await.unwrap_or_else(|problem| error_response(Some(&page), request, &problem)))
        }
    }
}

fn route(page: &Arc<PageContext>, is_post: bool) -> BoxFuture<'_, PageResult> {
    const GET: bool = false;
    const POST: bool = true;

    let segments: Vec<&str> = page.path.split('/').filter(|segment| !segment.is_empty()).collect();
    match (is_post, &segments[..]) {
        (GET, []) if page.has_role(Role::Player) => home::page(page).boxed(),
        (GET, []) => room::page(page).boxed(),
        (GET, ["events"]) => std::future::ready(live::shared::open_stream(page)).boxed(),
        (GET, ["visitor"]) => std::future::ready(Ok(sign_in::identify_visitor(page))).boxed(),
        (GET, ["search"]) => search::page(page).boxed(),
        (GET, &["tables", id]) => table::page(page, id).boxed(),
        (GET, &["tables", id, "events"]) => live::stream_table(page, id).boxed(),
        (GET, &["tables", id, "history"]) => table_history::page(page, id).boxed(),
        (POST, &["tables", id, "play"]) => play::handle_button_press(page, id).boxed(),
        (GET, ["hands"]) => hands::page(page).boxed(),
        (GET, &["hands", id]) => hand::page(page, id).boxed(),
        (GET, &["hands", id, "steps"]) => hand::serve_frames(page, id).boxed(),
        (GET, &["hands", id, "previous"]) => hand::open_previous(page, id).boxed(),
        (GET, &["hands", id, "next"]) => hand::open_next(page, id).boxed(),
        (GET, &["export", file]) => hands::serve_export(page, file).boxed(),
        (GET, &["hands", id, file]) => downloads::serve_file(page, id, file).boxed(),
        (GET, ["players"]) => wallets::page(page).boxed(),
        (GET, ["player"]) => player::page(page).boxed(),
        (GET, ["results"]) => results::page(page).boxed(),
        (GET, ["books"]) => books::books_page(page).boxed(),
        (GET, ["statement"]) => books::statement_page(page).boxed(),
        (GET, ["payments"]) => payments::page(page).boxed(),
        (GET, ["pair"]) => pairs::pair_page(page).boxed(),
        (GET, ["suspicious"]) => pairs::suspicious_pairs_page(page).boxed(),
        (GET, ["audit"]) => audit::page(page).boxed(),
        (POST, ["audit", "reconcile"]) => audit::stream_reconciliation(page).boxed(),
        (GET, ["staff-records"]) => staff::page(page).boxed(),
        (GET, &["do", form]) => forms::show_form(page, form).boxed(),
        (POST, &["do", form]) => forms::submit_form(page, form).boxed(),
        (GET, &[file]) => csv::file(page, file),
        _ => std::future::ready(Err(http::not_found())).boxed(),
    }
}

fn error_response(page: Option<&PageContext>, request: &Parts, problem: &Problem) -> Response {
    if problem.kind == ProblemKind::NotAuthenticated {
        return sign_in::redirect_to_form(request);
    }
    // Suggest a reload, which is safe because it resends the same request ID. Filling in the form again would generate
    // a new ID.
    let may_reload = problem.kind == ProblemKind::Failed && request.method == Method::POST;
    layout::render_error_page(page, problem, may_reload)
}
