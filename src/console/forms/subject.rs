//! Looks up the table, player, wallet or hand that a form acts on, so that visitors confirm names rather than IDs.

use maud::{Markup, html};

use super::form::{Form, Kind, Subject, refusal};
use crate::client::{Problem, ProblemKind};
use crate::console::html::{links, parts, refusals, words};
use crate::console::http::{Answer, url};
use crate::console::known::Known;
use crate::console::visit::Visit;
use crate::identity::Role;
use crate::ledger::HOUSE;
use crate::pb;

#[derive(Default)]
pub struct About {
    /// The heading above the fields. Defaults to the form's title.
    pub heading: Option<&'static str>,
    pub facts: Vec<(&'static str, Markup)>,
    /// The wallet's balance, shown only on the confirmation page. Next to the fields, it would be wrong as soon as the
    /// visitor typed another player's ID.
    pub balance: Option<Markup>,
    /// The hidden parameters that identify the subject. They are not input fields.
    pub keys: &'static [&'static str],
    /// The target of the "Cancel" link. Defaults to the room.
    pub back: Option<String>,
    pub settings: Option<pb::TableSettings>,
    /// An error in the fields that identify the subject.
    pub problem: Option<Problem>,
    /// A warning about input that is allowed but looks like a mistake.
    pub warning: Option<Markup>,
    pub known: Known,
}

pub async fn read(visit: &Visit, form: &Form) -> Answer<About> {
    let mut about = look_up(visit, form.subject).await?;
    if form.fields.iter().any(|field| matches!(field.kind, Kind::Player | Kind::Players | Kind::Currency)) {
        about.known = Known::read(visit).await;
        about.known.players.retain(|id| id != HOUSE || form.method == "Withdraw");
    }
    Ok(about)
}

/// Returns the player specified in the form, or else the signed-in player.
pub fn player(visit: &Visit) -> String {
    if visit.params.has("player_id") { visit.param("player_id") } else { visit.caller.player_id.clone() }
}

async fn look_up(visit: &Visit, subject: Subject) -> Answer<About> {
    match subject {
        Subject::Room => Ok(About::default()),
        Subject::Name => Ok(About { warning: unknown_name(visit).await, ..About::default() }),
        Subject::Player => {
            let id = visit.params.get("player_id");
            let (facts, back) = (vec![("Player", words::text(id))], Some(url("/player", &[("id", id)])));
            Ok(About { facts, keys: &["player_id", "case_id", "shared_case"], back, ..About::default() })
        }
        Subject::Wallet => Ok(with_wallet(visit, About::default()).await),
        Subject::BuyIn => buy_in(visit).await,
        Subject::Table => table(visit, visit.params.get("table_id")).await,
        Subject::Seat => {
            let mut about = table(visit, visit.params.get("table_id")).await?;
            about.facts.push(("Player", words::text(&player(visit))));
            Ok(About { keys: &["table_id", "player_id"], ..about })
        }
        Subject::Hand => {
            let request = pb::GetHandRequest { hand_id: visit.param("hand_id"), as_player: String::new() };
            let hand = call!(visit, dealer.get_hand(request))?.hand.unwrap_or_default();
            let mut about = table(visit, &hand.table_id).await?;
            about.facts.push(("Hand", links::hand(&hand.hand_id, hand.hand_number)));
            Ok(About { keys: &["hand_id"], back: Some(format!("/hands/{}", hand.hand_id)), ..about })
        }
    }
}

/// Returns a warning if no player has the given name. The dealer has no list of names, but every player has a wallet,
/// so this looks for one.
async fn unknown_name(visit: &Visit) -> Option<Markup> {
    let name = Some(visit.param("name")).filter(|name| !name.is_empty())?;
    let request = pb::ListWalletsRequest { player_id: name.clone(), all_currencies: true, ..Default::default() };
    let is_player = call!(visit, wallets.list_wallets(request)).is_ok_and(|page| !page.wallets.is_empty());
    let advice = "Unless you mean staff or a program, check the spelling: upper and lower case differ.";
    (!is_player).then(|| html! { "No player named " b { (words::text(&name)) } " was found. " (advice) })
}

async fn buy_in(visit: &Visit) -> Answer<About> {
    let mut about = with_wallet(visit, table(visit, visit.params.get("table_id")).await?).await;
    let settings = about.settings.clone().unwrap_or_default();
    let limits = [("Smallest buy-in", settings.min_buy_in), ("Largest buy-in", settings.max_buy_in)];
    about.facts.extend(limits.into_iter().filter(|it| it.1 > 1).map(|(name, chips)| (name, parts::amount(chips))));
    if visit.is(Role::Player) {
        if !settings.self_service {
            return Err(Problem::new(ProblemKind::NotAllowed, refusals::NO_SELF_SERVICE));
        }
        about.facts.extend(about.balance.take().map(|balance| ("Your balance", balance)));
    }
    Ok(about)
}

async fn table(visit: &Visit, id: &str) -> Answer<About> {
    let request = pb::GetTableRequest { table_id: id.to_owned(), as_player: String::new() };
    let pb::Table { settings, players, .. } = call!(visit, tables.get_table(request))?.table.unwrap_or_default();
    let mut facts = vec![("Table", words::text(&words::table_name(id, settings.as_ref())))];
    facts.extend(
        settings.iter().filter(|it| !it.currency.is_empty()).map(|it| ("Currency", parts::plain(&it.currency))),
    );
    let own = players.iter().find(|player| player.player_id == visit.caller.player_id);
    facts.extend(own.map(|own| ("Your stack", parts::amount(own.chips))));
    Ok(About { facts, keys: &["table_id"], back: Some(format!("/tables/{id}")), settings, ..About::default() })
}

/// Adds the balance of the form's player to `about`. Uses the table's currency if there is a table, and the form's
/// otherwise.
async fn with_wallet(visit: &Visit, mut about: About) -> About {
    let player_id = player(visit);
    if player_id.is_empty() {
        return about;
    }
    let currency = about.settings.as_ref().map_or_else(|| visit.param("currency"), |table| table.currency.clone());
    let request = pb::GetWalletRequest { player_id, currency };
    match call!(visit, wallets.get_wallet(request)).map(|answer| answer.wallet.unwrap_or_default()) {
        Ok(wallet) if wallet.seq > 0 => about.balance = Some(parts::amount(wallet.balance)),
        Ok(_) if about.settings.is_some() => {
            let why = if visit.is(Role::Player) {
                "you have no chips for this table yet: ask the host for some"
            } else {
                "this player has no wallet for this table: check the spelling, or deposit first"
            };
            about.problem = Some(refusal(&[("player_id", why)]));
        }
        Ok(_) => about.balance = Some(html! { span.tag.warn { "A new wallet: check the spelling" } }),
        Err(problem) => about.problem = Some(problem),
    }
    about
}
