//! Forms that send commands to the dealer. A form gets its request ID when it is first shown, and keeps it through the
//! confirmation page and any errors. A double click, a reload or a retry therefore never repeats a command.

mod currency;
mod form;
mod game;
mod hands;
mod parse;
mod render;
mod seats;
mod settings;
mod staff;
mod subject;
mod wallets;

use form::{Form, Subject};
use maud::html;

use super::context::PageContext;
use super::html::widgets;
use super::http::{self, PageResult};
use crate::client::{Problem, ProblemKind};

const FORMS: [&Form; 30] = [
    &game::START,
    &settings::CREATE,
    &settings::CHANGE,
    &seats::CLOSE,
    &seats::SEAT,
    &seats::ADD_CHIPS,
    &seats::REMOVE,
    &wallets::DEPOSIT,
    &wallets::WITHDRAW,
    &wallets::PAY_BONUS,
    &wallets::PAY_REFUND,
    &wallets::PAY_PRIZE,
    &wallets::RETURN_ENTRY,
    &wallets::TAKE_FEE,
    &wallets::TAKE_BACK,
    &wallets::TAKE_ENTRY,
    &wallets::PAY_GUARANTEE,
    &wallets::COLLECT_RAKE,
    &hands::VOID,
    &hands::OPEN_DECK,
    &staff::SUSPEND,
    &staff::REINSTATE,
    &staff::SEIZE,
    &staff::REVOKE,
    &staff::RESTORE,
    &staff::PAUSE,
    &staff::RESUME,
    &staff::STOP_PLAY,
    &staff::RESUME_PLAY,
    &staff::END_LEASE,
];

fn find_form(page: &PageContext, name: &str) -> PageResult<&'static Form> {
    let form = FORMS.into_iter().find(|form| form.name == name).ok_or_else(http::not_found)?;
    let form = staff::select_form_variant(page, seats::select_form_variant(page, &page.params, form));
    // These forms need the cashier role as well as the role for their own method.
    if [game::START.name, staff::SEIZE.name].contains(&name) {
        page.require_permission("Deposit")?;
    }
    page.require_permission(form.method).map(|()| form)
}

async fn load_subject_details(page: &PageContext, form: &Form) -> PageResult<subject::SubjectDetails> {
    let mut details = subject::load_details(page, form).await?;
    if form.name == game::START.name {
        game::add_game_preview(&page.params, &mut details);
        details.warning = game::duplicate_game_warning(page).await;
    }
    if form.subject == Subject::Player {
        staff::describe_case(page, form, &mut details).await?;
    }
    Ok(details)
}

pub(super) async fn show_form(page: &PageContext, name: &str) -> PageResult {
    let form = find_form(page, name)?;
    let mut values = page.params.clone();
    if let Some(redirect) = staff::redirect_to_only_case(page, form).await? {
        return Ok(redirect);
    }

    let mut details = load_subject_details(page, form).await?;
    if settings::applies_to(form) {
        details.warning = details.settings.as_ref().and_then(parse::describe_gap).map(|gap| widgets::plain_text(&gap));
    }

    values.set("request_id", page.id.clone());
    currency::fill_currency(page, form, &details.suggestions, &mut values);
    match form.method {
        _ if name == game::START.name => game::fill_defaults(page, &mut values),
        "CreateTable" | "UpdateTable" => settings::fill_settings(&mut values, details.settings.as_ref()),
        "OpenDeck" => values.set("opened_by", page.caller.caller_name.clone()),
        "SuspendPlayer" | "ReinstatePlayer" => staff::fill_case(&mut values, details.case.as_ref()),
        "TakeSeat" => seats::set_sitting_out_field(page, &mut values, details.settings.as_ref()),
        _ => {}
    }

    let form = seats::select_form_variant(page, &values, form);
    Ok(render::input_page(page, form, &details, &values, None))
}

pub(super) async fn submit_form(page: &PageContext, name: &str) -> PageResult {
    let form = find_form(page, name)?;
    let values = &page.params;
    if let Err(problem) = form.validate_values(values) {
        return show_problem(page, form, &problem).await;
    }

    // The button that the visitor pressed sets the stage. "Continue" leaves it empty.
    match values.get("stage") {
        "confirmed" => run_form(page, form).await,
        settings::STAGE if settings::applies_to(form) => ask_or_run_form(page, form).await,
        stage => {
            let details = load_subject_details(page, form).await?;
            if stage == "edit" || details.problem.is_some() {
                return Ok(render::input_page(page, form, &details, values, details.problem.as_ref()));
            }
            Ok(ask_for_confirmation(page, form, details).await)
        }
    }
}

/// Shows the confirmation, or the form again if a wallet does not cover its amount.
async fn ask_for_confirmation(page: &PageContext, form: &Form, mut details: subject::SubjectDetails) -> http::Response {
    let equal_payment = wallets::warn_of_equal_payment(page, form).await;
    if let Some(problem) = wallets::find_shortfall(page, form, &details).await {
        // The equal payment may be why the chips are gone.
        details.warning = equal_payment.or(details.warning);
        return render::input_page(page, form, &details, &page.params, Some(&problem));
    }

    let warnings = html! {
        @if let Some(warning) = equal_payment { p.notice.warn { (warning) } }
        (wallets::warn_of_suspension(page, form).await)
        @if let Some(it) = currency::ask_about_new_currency(page, form, &details.suggestions).await { (it) }
    };
    render::confirmation_page(page, form, &details, &page.params, &warnings)
}

/// Shows the review's question, or runs the form at once if there is nothing to ask.
async fn ask_or_run_form(page: &PageContext, form: &Form) -> PageResult {
    let details = load_subject_details(page, form).await?;
    let about_currency = currency::ask_about_new_currency(page, form, &details.suggestions).await;
    match settings::render_question(page, form, &details) {
        Ok(None) if about_currency.is_none() => run_form(page, form).await,
        Ok(about_settings) => {
            let question = html! { (about_settings.unwrap_or_default()) (about_currency.unwrap_or_default()) };
            Ok(render::question_page(page, form, &details, &page.params, &question))
        }
        Err(problem) => show_problem(page, form, &problem).await,
    }
}

async fn run_form(page: &PageContext, form: &Form) -> PageResult {
    match (form.run)(page).await {
        Err(problem) if !matches!(problem.kind, ProblemKind::Failed | ProblemKind::NotAuthenticated) => {
            show_problem(page, form, &problem).await
        }
        result => result,
    }
}

/// Shows the form again with `problem`, so that the visitor can correct the input.
async fn show_problem(page: &PageContext, form: &Form, problem: &Problem) -> PageResult {
    let details = load_subject_details(page, form).await?;
    // The problem can lie in what a colleague has changed, so a settings form is brought up to date.
    let current = details.settings.as_ref().filter(|_| form.name == settings::CHANGE.name);
    let values = current.map_or_else(|| page.params.clone(), |current| settings::merge_changes(&page.params, current));
    Ok(render::input_page(page, form, &details, &values, Some(problem)))
}
