//! Forms that add a staff record.

use maud::html;
use sha2::{Digest, Sha256};

use super::form::{
    Field, FieldKind, Form, Subject, parse_number, redirect_to_result, redirect_to_table, validation_error,
};
use super::subject::SubjectDetails;
use super::wallets::redirect_to_wallet;
use crate::client::{Problem, ProblemKind};
use crate::console::cases;
use crate::console::context::PageContext;
use crate::console::html::{format, widgets};
use crate::console::http::{self, PageResult, Params, Response};
use crate::pb;
use crate::pb::ErrorReason;

/// The `case_id` by which a request names the shared case, whose own ID is empty.
const SHARED_CASE: &str = "shared case";

const REASON: Field =
    Field::required("reason", "Reason", FieldKind::Text, "Only staff can read it. It stays for ever.");
const OPTIONAL_REASON: Field =
    Field::optional("reason", "Reason", FieldKind::Text, "Optional. Only staff can read it.");
const NAME: Field = Field::required(
    "name",
    "Name",
    FieldKind::Player,
    "The name in the token, or the id of a player. Upper and lower case differ.",
);
const BLOCK_WITHDRAWALS: Field = Field::optional(
    "block_withdrawals",
    "Block withdrawals",
    FieldKind::Checkbox,
    "Otherwise they can take their chips out, unless another case blocks that.",
);
const ALLOW_NO_WALLET: Field = Field::optional(
    "allow_no_wallet",
    "Even without a wallet",
    FieldKind::Checkbox,
    "For somebody who has never had chips here. Check the spelling of the id.",
)
.with_reasons(&[ErrorReason::PlayerNotFound]);

pub const SUSPEND: Form = Form {
    name: "suspend",
    title: "Suspend the player",
    effect: "The player cannot buy in at any table. At a cash table they finish the hand and leave. \
             In a tournament they sit out. This opens a new case.",
    method: "SuspendPlayer",
    subject: Subject::Player,
    fields: &[REASON, BLOCK_WITHDRAWALS, ALLOW_NO_WALLET],
    needs_confirmation: true,
    run: |page| Box::pin(suspend_player(page)),
};

const CHANGE_CASE: Form = Form {
    title: "Change the suspension",
    effect: "Replaces the reason of this case, and whether it blocks withdrawals. Other cases stay as they are.",
    fields: &[REASON, BLOCK_WITHDRAWALS],
    ..SUSPEND
};

pub const REINSTATE: Form = Form {
    name: "reinstate",
    title: "Reinstate the player",
    effect: "Ends this case. If no other is open, the player can play and withdraw. \
             In a tournament, they must sit in again.",
    method: "ReinstatePlayer",
    subject: Subject::Player,
    fields: &[OPTIONAL_REASON],
    needs_confirmation: false,
    run: |page| Box::pin(reinstate_player(page)),
};

pub const SEIZE: Form = Form {
    name: "seize",
    title: "Seize chips",
    effect: "Takes chips out of the player's wallet, even if withdrawals are blocked. They must not be paid out. \
             The suspension stays as it is, and so do chips at tables.",
    method: "SeizeChips",
    subject: Subject::Player,
    fields: &[
        Field::required("amount", "Amount", FieldKind::Number, "In chips.").with_reasons(&[ErrorReason::BalanceTooLow]),
        Field::optional("currency", "Currency", FieldKind::Currency, "Empty: the default currency."),
        REASON,
    ],
    needs_confirmation: true,
    run: |page| Box::pin(seize_chips(page)),
};

pub const REVOKE: Form = Form {
    name: "revoke-tokens",
    title: "Revoke the tokens",
    effect: "All present tokens and certificates of this name stop working, also if it is your own. New tokens work. \
             If you use an identity provider, disable the account there too.",
    method: "RevokeTokens",
    subject: Subject::Name,
    fields: &[NAME, REASON],
    needs_confirmation: true,
    run: |page| Box::pin(revoke_tokens(page)),
};

pub const RESTORE: Form = Form {
    name: "restore-tokens",
    title: "Restore the tokens",
    effect: "The certificates of this name work again, and its tokens without a time of issue. \
             Other revoked tokens stay revoked: issue a new one.",
    method: "RestoreTokens",
    subject: Subject::Room,
    fields: &[NAME, OPTIONAL_REASON],
    needs_confirmation: true,
    run: |page| Box::pin(restore_tokens(page)),
};

pub const PAUSE: Form = Form {
    name: "pause",
    title: "Pause the tournament",
    effect: "Stops the clock of the levels and the deals at all its tables. Open hands play on.",
    method: "PauseTournament",
    subject: Subject::Table,
    fields: &[REASON],
    needs_confirmation: false,
    run: |page| Box::pin(pause_tournament(page)),
};

pub const RESUME: Form = Form {
    name: "resume",
    title: "Resume the tournament",
    effect: "At all its tables, the level or break goes on with the time that it had left. \
             If all play is stopped, that happens when play resumes.",
    method: "ResumeTournament",
    subject: Subject::Table,
    fields: &[OPTIONAL_REASON],
    needs_confirmation: false,
    run: |page| Box::pin(resume_tournament(page)),
};

pub const STOP_PLAY: Form = Form {
    name: "stop-play",
    title: "Stop play",
    effect: "No table deals a new hand, cash tables take no more chips, and all tournament clocks stop. \
             Open hands play on. Players can still leave and withdraw.",
    method: "StopPlay",
    subject: Subject::Room,
    fields: &[REASON],
    needs_confirmation: true,
    run: |page| Box::pin(stop_play(page)),
};

pub const RESUME_PLAY: Form = Form {
    name: "resume-play",
    title: "Resume play",
    effect: "All tables deal again. Each tournament goes on with the time that it had left, unless it is also paused.",
    method: "ResumePlay",
    subject: Subject::Room,
    fields: &[OPTIONAL_REASON],
    needs_confirmation: true,
    run: |page| Box::pin(resume_play(page)),
};

pub const END_LEASE: Form = Form {
    name: "end-lease",
    title: "End the lease",
    effect: "Clocks run again, so players who cannot reach the room are timed out. The platform's next renewal begins \
             a new lease.",
    method: "EndLease",
    subject: Subject::Room,
    fields: &[],
    needs_confirmation: true,
    run: |page| Box::pin(end_lease(page)),
};

async fn end_lease(page: &PageContext) -> PageResult {
    call!(page, server.end_lease(pb::EndLeaseRequest {}))?;
    Ok(redirect_to_result(page, "/", &[]))
}

fn staff_request_params(page: &PageContext, subject: &str) -> [String; 3] {
    [subject, "reason", "request_id"].map(|name| page.param(name))
}

fn has_case_param(page: &PageContext) -> bool {
    page.params.has("case_id") || page.params.has("shared_case")
}

/// Returns the ID of the case that the form shows. With an empty ID, the dealer would choose a case, or open one.
fn shown_case_id(page: &PageContext) -> String {
    if page.params.has("case_id") { page.param("case_id") } else { SHARED_CASE.to_owned() }
}

pub fn select_form_variant(page: &PageContext, form: &'static Form) -> &'static Form {
    if form.name == SUSPEND.name && has_case_param(page) { &CHANGE_CASE } else { form }
}

/// Redirects a reinstatement or a seizure to the player's only open case, if the URL (a bookmark, for example)
/// specifies no case. Returns `None` if no redirect applies.
pub async fn redirect_to_only_case(page: &PageContext, form: &Form) -> PageResult<Option<Response>> {
    if ![REINSTATE.name, SEIZE.name].contains(&form.name) || has_case_param(page) {
        return Ok(None);
    }
    let open = cases::list_open_cases(page, page.params.get("player_id")).await?;
    let only = open.first().filter(|case| open.len() == 1 && !case.case_id.is_empty());
    Ok(only.map(|case| http::redirect(&page.url_with("case_id", &case.case_id))))
}

/// Adds the selected case to `details`, with a warning that lists the player's other open cases.
pub async fn describe_case(page: &PageContext, form: &Form, details: &mut SubjectDetails) -> PageResult<()> {
    let mut others = cases::list_open_cases(page, page.params.get("player_id")).await?;
    if form.name != SUSPEND.name || has_case_param(page) {
        let id = page.params.get("case_id");
        details.facts.push(("Case", cases::render_case_id(id)));
        details.case = others.iter().position(|case| case.case_id == id).map(|index| others.remove(index));
        details.facts.push(match &details.case {
            Some(case) => ("Suspended for", format::text(&case.reason)),
            None => ("Status", widgets::plain_text("This case is not open.")),
        });
    }
    if form.name == SUSPEND.name && !has_case_param(page) && others.is_empty() {
        details.problem = check_has_wallet(page).await.err();
    }
    details.warning = (!others.is_empty())
        .then(|| html! { "Other open cases:" @for case in &others { br; (cases::render_summary(page, case)) } });
    Ok(())
}

/// Fails before the confirmation if the dealer would refuse a new case for want of a wallet.
async fn check_has_wallet(page: &PageContext) -> PageResult<()> {
    let player_id = page.param("player_id");
    let request = pb::ListWalletsRequest { player_id, all_currencies: true, page_size: 1, ..Default::default() };
    if page.params.has(ALLOW_NO_WALLET.name) || !call!(page, wallets.list_wallets(request))?.wallets.is_empty() {
        return Ok(());
    }
    let why = "this player has no wallet. Check the spelling of the id, or tick this box";
    Err(validation_error(&[(ALLOW_NO_WALLET.name, why)]))
}

/// Fills the form with the case as it is now, and notes that version of it for [`has_changed`].
pub fn fill_case(values: &mut Params, case: Option<&pb::OpenCase>) {
    // A case that is opened later also counts as changed.
    values.set("before", case.map_or_else(|| "none".to_owned(), case_version));
    if let Some(case) = case {
        values.set(BLOCK_WITHDRAWALS.name, if case.block_withdrawals { "on" } else { "" });
    }
}

fn case_version(case: &pb::OpenCase) -> String {
    case.time.unwrap_or_default().to_string()
}

/// Returns whether `case` was changed, or ended and opened again, since the form was shown.
fn has_changed(page: &PageContext, case: &pb::OpenCase) -> bool {
    page.params.has("before") && page.params.get("before") != case_version(case)
}

async fn find_shown_case(page: &PageContext) -> PageResult<Option<pb::OpenCase>> {
    let open = cases::list_open_cases(page, page.params.get("player_id")).await?;
    Ok(open.into_iter().find(|case| case.case_id == page.params.get("case_id")))
}

fn out_of_date_error(what_happened: &str) -> Problem {
    let why =
        format!("this form is out of date, because the case has {what_happened}. Start again on the player's page");
    Problem::new(ProblemKind::Refused, why)
}

/// Fails if the change would open the case again, or undo a colleague's change. A form that is sent twice finds its own
/// change, and passes.
async fn check_case_is_current(page: &PageContext) -> PageResult<()> {
    let case = find_shown_case(page).await?.ok_or_else(|| out_of_date_error("ended"))?;
    let is_own_change =
        case.reason == page.params.get("reason") && case.block_withdrawals == page.params.has(BLOCK_WITHDRAWALS.name);
    if has_changed(page, &case) && !is_own_change { Err(out_of_date_error("changed")) } else { Ok(()) }
}

async fn suspend_player(page: &PageContext) -> PageResult {
    let [player_id, reason, request_id] = staff_request_params(page, "player_id");
    let [block_withdrawals, allow_no_wallet] =
        [BLOCK_WITHDRAWALS, ALLOW_NO_WALLET].map(|field| page.params.has(field.name));

    let is_new_case = !has_case_param(page);
    // Derive a new case's ID from the request ID, so that a double click opens only one case.
    let case_id = if is_new_case {
        format!("console-{}", hex::encode(&Sha256::digest(request_id.as_bytes())[..6]))
    } else {
        check_case_is_current(page).await?;
        shown_case_id(page)
    };

    let request =
        pb::SuspendPlayerRequest { player_id, reason, block_withdrawals, request_id, case_id, allow_no_wallet };
    call!(page, staff.suspend_player(request))?;
    Ok(redirect_to_player(page, "suspend"))
}

async fn reinstate_player(page: &PageContext) -> PageResult {
    if find_shown_case(page).await?.is_some_and(|case| has_changed(page, &case)) {
        return Err(out_of_date_error("changed"));
    }

    let [player_id, reason, request_id] = staff_request_params(page, "player_id");
    let request = pb::ReinstatePlayerRequest { player_id, reason, request_id, case_id: shown_case_id(page) };
    let response = call!(page, staff.reinstate_player(request))?;
    Ok(redirect_to_player(page, if response.open_cases.is_empty() { "reinstate" } else { "end-case" }))
}

async fn seize_chips(page: &PageContext) -> PageResult {
    let [player_id, reason, request_id] = staff_request_params(page, "player_id");
    let (currency, case_id) = (page.param("currency"), shown_case_id(page));
    let amount = parse_number(&page.params, "amount").unwrap_or_default();
    let request = pb::SeizeChipsRequest { player_id, amount, currency, case_id, reason, request_id };
    Ok(redirect_to_wallet(page, call!(page, staff.seize_chips(request))?.wallet).await)
}

async fn revoke_tokens(page: &PageContext) -> PageResult {
    let [name, reason, request_id] = staff_request_params(page, "name");
    let request = pb::RevokeTokensRequest { name, reason, request_id };
    call!(page, staff.revoke_tokens(request)).map(|_| redirect_to_result(page, "/staff-records", &[]))
}

async fn restore_tokens(page: &PageContext) -> PageResult {
    let [name, reason, request_id] = staff_request_params(page, "name");
    let request = pb::RestoreTokensRequest { name, reason, request_id };
    call!(page, staff.restore_tokens(request)).map(|_| redirect_to_result(page, "/staff-records", &[]))
}

async fn pause_tournament(page: &PageContext) -> PageResult {
    let [table_id, reason, request_id] = staff_request_params(page, "table_id");
    let request = pb::PauseTournamentRequest { table_id, reason, request_id };
    call!(page, staff.pause_tournament(request)).map(|_| redirect_to_table(page))
}

async fn resume_tournament(page: &PageContext) -> PageResult {
    let [table_id, reason, request_id] = staff_request_params(page, "table_id");
    let request = pb::ResumeTournamentRequest { table_id, reason, request_id };
    call!(page, staff.resume_tournament(request)).map(|_| redirect_to_table(page))
}

async fn stop_play(page: &PageContext) -> PageResult {
    let request = pb::StopPlayRequest { reason: page.param("reason"), request_id: page.param("request_id") };
    call!(page, staff.stop_play(request)).map(|_| redirect_to_result(page, "/staff-records", &[]))
}

async fn resume_play(page: &PageContext) -> PageResult {
    let request = pb::ResumePlayRequest { reason: page.param("reason"), request_id: page.param("request_id") };
    call!(page, staff.resume_play(request)).map(|_| redirect_to_result(page, "/staff-records", &[]))
}

fn redirect_to_player(page: &PageContext, notice: &str) -> Response {
    http::redirect(&http::url("/player", &[("id", page.params.get("player_id")), ("done", notice)]))
}
