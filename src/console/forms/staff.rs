//! Forms that add a staff record.

use super::form::{Field, Form, Kind, Subject, done, done_at_table};
use crate::console::http::{Answer, Response};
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

pub const SUSPEND: Form = Form {
    name: "suspend",
    title: "Suspend the player",
    effect: "The player cannot buy in at any table. At a cash table they finish the hand and leave. \
             In a tournament they sit out. This replaces an earlier suspension.",
    method: "SuspendPlayer",
    subject: Subject::Player,
    fields: &[
        REASON,
        Field::optional(
            "block_withdrawals",
            "Block withdrawals",
            Kind::Checkbox,
            "Otherwise they can take their chips out.",
        ),
    ],
    asks_first: true,
    run: |visit| Box::pin(suspend(visit)),
};

pub const REINSTATE: Form = Form {
    name: "reinstate",
    title: "Reinstate the player",
    effect: "The player can play and withdraw. In a tournament, they must sit in again.",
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

async fn suspend(visit: &Visit) -> Answer {
    let [player_id, reason, request_id] = values(visit, "player_id");
    let block_withdrawals = visit.params.has("block_withdrawals");
    let request = pb::SuspendPlayerRequest { player_id, reason, block_withdrawals, request_id };
    call!(visit, staff.suspend_player(request)).map(|_| done_at_player(visit))
}

async fn reinstate(visit: &Visit) -> Answer {
    let [player_id, reason, request_id] = values(visit, "player_id");
    let request = pb::ReinstatePlayerRequest { player_id, reason, request_id };
    call!(visit, staff.reinstate_player(request)).map(|_| done_at_player(visit))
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

fn done_at_player(visit: &Visit) -> Response {
    done(visit, "/player", &[("id", visit.params.get("player_id"))])
}
