//! Forms that add a staff record.

use maud::html;
use sha2::{Digest, Sha256};

use super::form::{Field, Form, Kind, Subject, done, done_at_table};
use super::subject::About;
use crate::console::cases;
use crate::console::html::{parts, words};
use crate::console::http::{self, Answer, Response};
use crate::console::visit::Visit;
use crate::pb;

const REASON: Field = Field::required("reason", "Reason", Kind::Text, "Only staff can read it. It stays for ever.");
const OPTIONAL_REASON: Field = Field::optional("reason", "Reason", Kind::Text, "Optional. Only staff can read it.");
const NAME: Field = Field::required(
    "name",
    "Name",
    Kind::Player,
    "The name in the token, or the id of a player. Upper and lower case differ.",
);
const BLOCK: Field = Field::optional(
    "block_withdrawals",
    "Block withdrawals",
    Kind::Checkbox,
    "Otherwise they can take their chips out, unless another case blocks that.",
);
const NO_WALLET: Field = Field::optional(
    "allow_no_wallet",
    "Even without a wallet",
    Kind::Checkbox,
    "For somebody who has never had chips here. Check the spelling of the id.",
);

pub const SUSPEND: Form = Form {
    name: "suspend",
    title: "Suspend the player",
    effect: "The player cannot buy in at any table. At a cash table they finish the hand and leave. \
             In a tournament they sit out. This opens a new case. Only during an unfinished upgrade from 0.2.0 \
             does it replace an earlier suspension.",
    method: "SuspendPlayer",
    subject: Subject::Player,
    fields: &[REASON, BLOCK, NO_WALLET],
    asks_first: true,
    run: |visit| Box::pin(suspend(visit)),
};

const CHANGE_CASE: Form = Form {
    title: "Change the suspension",
    effect: "Replaces the reason of this case, and whether it blocks withdrawals. Other cases stay as they are.",
    fields: &[REASON, BLOCK],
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
    asks_first: false,
    run: |visit| Box::pin(reinstate(visit)),
};

pub const REVOKE: Form = Form {
    name: "revoke-tokens",
    title: "Revoke the tokens",
    effect: "All present tokens and certificates of this name stop working, also if it is your own. New tokens work. \
             If you use an identity provider, disable the account there too.",
    method: "RevokeTokens",
    subject: Subject::Name,
    fields: &[NAME, REASON],
    asks_first: true,
    run: |visit| Box::pin(revoke(visit)),
};

pub const RESTORE: Form = Form {
    name: "restore-tokens",
    title: "Restore the tokens",
    effect: "The certificates of this name work again, and its tokens without a time of issue. \
             Other revoked tokens stay revoked: issue a new one.",
    method: "RestoreTokens",
    subject: Subject::Room,
    fields: &[NAME, OPTIONAL_REASON],
    asks_first: true,
    run: |visit| Box::pin(restore(visit)),
};

pub const PAUSE: Form = Form {
    name: "pause",
    title: "Pause the tournament",
    effect: "Stops the clock of the levels and the deals at all its tables. Open hands play on.",
    method: "PauseTournament",
    subject: Subject::Table,
    fields: &[REASON],
    asks_first: false,
    run: |visit| Box::pin(pause(visit)),
};

pub const RESUME: Form = Form {
    name: "resume",
    title: "Resume the tournament",
    effect: "At all its tables, the level or break goes on with the time that it had left.",
    method: "ResumeTournament",
    subject: Subject::Table,
    fields: &[OPTIONAL_REASON],
    asks_first: false,
    run: |visit| Box::pin(resume(visit)),
};

fn values(visit: &Visit, subject: &str) -> [String; 3] {
    [subject, "reason", "request_id"].map(|name| visit.param(name))
}

fn names_case(visit: &Visit) -> bool {
    visit.params.has("case_id") || visit.params.has("shared_case")
}

pub fn variant(visit: &Visit, form: &'static Form) -> &'static Form {
    if form.name == SUSPEND.name && names_case(visit) { &CHANGE_CASE } else { form }
}

/// Redirects a reinstatement link that specifies no case, such as a bookmark, to the form for the player's only open
/// case. Returns `None` if no redirect applies.
pub async fn redirect_to_only_case(visit: &Visit, form: &Form) -> Answer<Option<Response>> {
    if form.name != REINSTATE.name || names_case(visit) {
        return Ok(None);
    }
    let open = cases::open(visit, visit.params.get("player_id")).await?;
    let only = open.first().filter(|case| open.len() == 1 && !case.case_id.is_empty());
    Ok(only.map(|case| http::redirect(&visit.url_with("case_id", &case.case_id))))
}

/// Adds the case that the form changes, and the player's other open cases, to `about`.
pub async fn describe_case(visit: &Visit, form: &Form, about: &mut About) -> Answer<()> {
    let mut others = cases::open(visit, visit.params.get("player_id")).await?;
    if form.name == REINSTATE.name || names_case(visit) {
        let id = visit.params.get("case_id");
        about.facts.push(("Case", cases::name(id)));
        about.facts.push(match others.iter().position(|case| case.case_id == id) {
            Some(index) => ("Suspended for", words::text(&others.remove(index).reason)),
            None => ("Status", parts::plain("This case is not open.")),
        });
    }
    about.warning = (!others.is_empty())
        .then(|| html! { "Other open cases:" @for case in &others { br; (cases::summary(visit, case)) } });
    Ok(())
}

async fn suspend(visit: &Visit) -> Answer {
    let [player_id, reason, request_id] = values(visit, "player_id");
    let [block_withdrawals, allow_no_wallet] = [BLOCK, NO_WALLET].map(|field| visit.params.has(field.name));
    let is_new = !names_case(visit);
    // Derive a new case's ID from the request ID, so that a double click opens only one case.
    let case_id = if is_new {
        format!("console-{}", hex::encode(&Sha256::digest(request_id.as_bytes())[..6]))
    } else {
        visit.param("case_id")
    };
    let mut request =
        pb::SuspendPlayerRequest { player_id, reason, block_withdrawals, request_id, case_id, allow_no_wallet };
    let answer = match call!(visit, staff.suspend_player(request.clone())) {
        // Fall back to the shared case. `REQUEST_ID_REUSED` occurs if a form that used the shared case is submitted
        // again after the upgrade.
        Err(problem) if is_new && ["UPGRADE_NOT_FINISHED", "REQUEST_ID_REUSED"].contains(&&*problem.reason) => {
            request.case_id.clear();
            call!(visit, staff.suspend_player(request))?
        }
        answer => answer?,
    };
    let is_shared = answer.record.is_some_and(|record| record.case_id.is_empty());
    Ok(done_at_player(visit, if is_shared { "suspend-shared" } else { "suspend" }))
}

async fn reinstate(visit: &Visit) -> Answer {
    let [player_id, reason, request_id] = values(visit, "player_id");
    let request = pb::ReinstatePlayerRequest { player_id, reason, request_id, case_id: visit.param("case_id") };
    let answer = call!(visit, staff.reinstate_player(request))?;
    Ok(done_at_player(visit, if answer.open_cases.is_empty() { "reinstate" } else { "end-case" }))
}

async fn revoke(visit: &Visit) -> Answer {
    let [name, reason, request_id] = values(visit, "name");
    let request = pb::RevokeTokensRequest { name, reason, request_id };
    call!(visit, staff.revoke_tokens(request)).map(|_| done(visit, "/staff-records", &[]))
}

async fn restore(visit: &Visit) -> Answer {
    let [name, reason, request_id] = values(visit, "name");
    let request = pb::RestoreTokensRequest { name, reason, request_id };
    call!(visit, staff.restore_tokens(request)).map(|_| done(visit, "/staff-records", &[]))
}

async fn pause(visit: &Visit) -> Answer {
    let [table_id, reason, request_id] = values(visit, "table_id");
    let request = pb::PauseTournamentRequest { table_id, reason, request_id };
    call!(visit, staff.pause_tournament(request)).map(|_| done_at_table(visit))
}

async fn resume(visit: &Visit) -> Answer {
    let [table_id, reason, request_id] = values(visit, "table_id");
    let request = pb::ResumeTournamentRequest { table_id, reason, request_id };
    call!(visit, staff.resume_tournament(request)).map(|_| done_at_table(visit))
}

fn done_at_player(visit: &Visit, notice: &str) -> Response {
    http::redirect(&http::url("/player", &[("id", visit.params.get("player_id")), ("done", notice)]))
}
