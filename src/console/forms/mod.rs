//! Forms that send commands to the dealer. A form gets its request ID when it is first shown, and keeps it through the
//! confirmation page and any errors. A double click, a reload or a retry therefore never repeats a command.

mod draw;
mod form;
mod game;
mod hands;
mod seats;
mod settings;
mod staff;
mod subject;
mod typed;
mod wallets;

use form::{Form, Subject};

use super::http::{self, Answer};
use super::visit::Visit;
use crate::client::ProblemKind;

const FORMS: [&Form; 18] = [
    &game::START,
    &settings::CREATE,
    &settings::CHANGE,
    &seats::CLOSE,
    &seats::SEAT,
    &seats::ADD_CHIPS,
    &seats::REMOVE,
    &wallets::DEPOSIT,
    &wallets::WITHDRAW,
    &wallets::COLLECT_RAKE,
    &hands::VOID,
    &hands::OPEN_DECK,
    &staff::SUSPEND,
    &staff::REINSTATE,
    &staff::REVOKE,
    &staff::RESTORE,
    &staff::PAUSE,
    &staff::RESUME,
];

fn find(visit: &Visit, name: &str) -> Answer<&'static Form> {
    let form = FORMS.into_iter().find(|form| form.name == name).ok_or_else(http::not_found)?;
    let form = staff::variant(visit, seats::variant(visit, &visit.params, form));
    if name == game::START.name {
        visit.require("Deposit")?;
    }
    visit.require(form.method).map(|()| form)
}

async fn about(visit: &Visit, form: &Form) -> Answer<subject::About> {
    let mut about = subject::read(visit, form).await?;
    if form.name == game::START.name {
        game::describe(&visit.params, &mut about);
        about.warning = game::already_open(visit).await;
    }
    if form.subject == Subject::Player {
        staff::describe_case(visit, form, &mut about).await?;
    }
    Ok(about)
}

pub(super) async fn show(visit: &Visit, name: &str) -> Answer {
    let (form, mut values) = (find(visit, name)?, visit.params.clone());
    if let Some(redirect) = staff::redirect_to_only_case(visit, form).await? {
        return Ok(redirect);
    }
    let about = about(visit, form).await?;
    values.set("request_id", visit.id.clone());
    match form.method {
        _ if name == game::START.name => game::fill(visit, &mut values),
        "CreateTable" | "UpdateTable" => settings::fill(&mut values, about.settings.as_ref()),
        "OpenDeck" => values.set("opened_by", visit.caller.caller_name.clone()),
        "TakeSeat" => seats::fill(visit, &mut values, about.settings.as_ref()),
        _ => {}
    }
    let form = seats::variant(visit, &values, form);
    Ok(draw::fields(visit, form, &about, &values, None))
}

pub(super) async fn submit(visit: &Visit, name: &str) -> Answer {
    let (form, values) = (find(visit, name)?, &visit.params);
    let stage = values.get("stage");
    let mut problem = form.check(values).err();
    if problem.is_none() && stage == "confirmed" {
        match (form.run)(visit).await {
            Err(why) if matches!(why.kind, ProblemKind::Refused | ProblemKind::NotAllowed) => problem = Some(why),
            answer => return answer,
        }
    }
    let about = about(visit, form).await?;
    Ok(match problem.as_ref().or(about.problem.as_ref()) {
        None if stage != "edit" => draw::question(visit, form, &about, values),
        problem => draw::fields(visit, form, &about, values, problem),
    })
}
