//! Looks up the table, player, wallet or hand that a form acts on, so that visitors confirm names rather than IDs.

use maud::{Html, html};

use super::form::{FieldKind, Form, Subject, validation_error};
use crate::client::{Problem, ProblemKind};
use crate::console::context::PageContext;
use crate::console::html::{errors, format, links, terms, widgets};
use crate::console::http::{DEFAULT_CURRENCY, PageResult, url};
use crate::console::suggestions::Suggestions;
use crate::identity::Role;
use crate::ledger::HOUSE;
use crate::pb;

#[derive(Default)]
pub struct SubjectDetails {
    /// The heading above the fields. Defaults to the form's title.
    pub heading: Option<&'static str>,
    pub facts: Vec<(&'static str, Html)>,
    /// The wallet's balance. It is shown only on the confirmation page, because on the input page it would be wrong as
    /// soon as the visitor typed another player's ID.
    pub balance: Option<Html>,
    /// The hidden parameters that identify the subject. They are not input fields.
    pub keys: &'static [&'static str],
    /// The target of the "Cancel" link. Defaults to the start page.
    pub cancel_url: Option<String>,
    pub settings: Option<pb::TableSettings>,
    /// The suspension case that the form acts on, if it is open.
    pub case: Option<pb::OpenCase>,
    /// The number of players at the table.
    pub seated: i64,
    /// An error in the fields that identify the subject.
    pub problem: Option<Problem>,
    /// A warning about input that is allowed but looks like a mistake.
    pub warning: Option<Html>,
    pub suggestions: Suggestions,
}

impl SubjectDetails {
    /// Returns the currency of the table, or that of the form if there is no table.
    pub fn currency(&self, page: &PageContext) -> String {
        self.settings.as_ref().map_or_else(|| page.param("currency"), |table| table.currency.clone())
    }
}

pub async fn load_details(page: &PageContext, form: &Form) -> PageResult<SubjectDetails> {
    let mut details = look_up_subject(page, form.subject).await?;
    if form.method == "SeizeChips" {
        details = with_wallet_balance(page, details).await;
    }
    let has_suggestions = form
        .fields
        .iter()
        .any(|field| matches!(field.kind, FieldKind::Player | FieldKind::Players | FieldKind::Currency));
    // A table's own currency is among the facts already.
    let moves_default_chips =
        form.needs_confirmation && details.settings.as_ref().is_some_and(|table| table.currency.is_empty());
    if has_suggestions || moves_default_chips {
        details.suggestions = Suggestions::load(page).await;
        details.suggestions.players.retain(|id| id != HOUSE || form.method == "Withdraw");
    }
    if moves_default_chips && details.suggestions.has_currencies {
        details.facts.push(("Currency", widgets::plain_text(DEFAULT_CURRENCY)));
    }
    Ok(details)
}

/// Returns the player specified in the form, or else the signed-in player.
pub fn form_player_id(page: &PageContext) -> String {
    if page.params.has("player_id") { page.param("player_id") } else { page.caller.player_id.clone() }
}

async fn look_up_subject(page: &PageContext, subject: Subject) -> PageResult<SubjectDetails> {
    match subject {
        Subject::Room => Ok(SubjectDetails::default()),
        Subject::Name => Ok(SubjectDetails { warning: unknown_name_warning(page).await, ..SubjectDetails::default() }),
        Subject::Player => {
            let id = page.params.get("player_id");
            let facts = vec![("Player", format::text(id))];
            let cancel_url = Some(url("/player", &[("id", id)]));
            Ok(SubjectDetails {
                facts,
                keys: &["player_id", "case_id", "shared_case"],
                cancel_url,
                ..SubjectDetails::default()
            })
        }
        Subject::Wallet => Ok(with_wallet_balance(page, SubjectDetails::default()).await),
        Subject::BuyIn => look_up_buy_in(page).await,
        Subject::Table => look_up_table(page, page.params.get("table_id")).await,
        Subject::Seat => {
            let mut details = look_up_table(page, page.params.get("table_id")).await?;
            details.facts.push(("Player", format::text(&form_player_id(page))));
            Ok(SubjectDetails { keys: &["table_id", "player_id"], ..details })
        }
        Subject::Hand => {
            let request = pb::GetHandRequest { hand_id: page.param("hand_id"), as_player: String::new() };
            let hand = call!(page, dealer.get_hand(request))?.hand.unwrap_or_default();
            let mut details = look_up_table(page, &hand.table_id).await?;
            details.facts.push(("Hand", links::hand(&hand.hand_id, hand.hand_number)));
            Ok(SubjectDetails { keys: &["hand_id"], cancel_url: Some(format!("/hands/{}", hand.hand_id)), ..details })
        }
    }
}

/// Returns a warning if no player has the name in the form. The dealer has no list of players, so this looks for a
/// wallet, which every player has.
async fn unknown_name_warning(context: &PageContext) -> Option<Html> {
    let name = Some(context.param("name")).filter(|name| !name.is_empty())?;
    let request = pb::ListWalletsRequest { player_id: name.clone(), all_currencies: true, ..Default::default() };
    let is_player = call!(context, wallets.list_wallets(request)).is_ok_and(|page| !page.wallets.is_empty());
    let advice = "Unless you mean staff or a program, check the spelling: upper and lower case differ.";
    (!is_player).then(|| html! { "No player named " b { (format::text(&name)) } " was found. " (advice) })
}

async fn look_up_buy_in(page: &PageContext) -> PageResult<SubjectDetails> {
    let mut details = with_wallet_balance(page, look_up_table(page, page.params.get("table_id")).await?).await;
    let settings = details.settings.clone().unwrap_or_default();
    details.facts.extend(terms::costs(&settings));
    let limits = [("Smallest buy-in", settings.min_buy_in), ("Largest buy-in", settings.max_buy_in)];
    details.facts.extend(limits.into_iter().filter(|it| it.1 > 1).map(|(name, chips)| (name, widgets::amount(chips))));
    if page.has_role(Role::Player) {
        if !settings.self_service {
            return Err(Problem::new(ProblemKind::NotAllowed, errors::NO_SELF_SERVICE));
        }
        details.facts.extend(details.balance.take().map(|balance| ("Your balance", balance)));
    }
    Ok(details)
}

async fn look_up_table(page: &PageContext, id: &str) -> PageResult<SubjectDetails> {
    let request = pb::GetTableRequest { table_id: id.to_owned(), as_player: String::new() };
    let pb::Table { settings, players, .. } = call!(page, tables.get_table(request))?.table.unwrap_or_default();

    let mut facts = vec![("Table", format::text(&format::table_name(id, settings.as_ref())))];
    facts.extend(
        settings.iter().filter(|it| !it.currency.is_empty()).map(|it| ("Currency", widgets::plain_text(&it.currency))),
    );
    let own = players.iter().find(|player| player.player_id == page.caller.player_id);
    facts.extend(own.map(|own| ("Your stack", widgets::amount(own.chips))));

    Ok(SubjectDetails {
        facts,
        keys: &["table_id"],
        cancel_url: Some(format!("/tables/{id}")),
        settings,
        seated: i64::try_from(players.len()).unwrap_or_default(),
        ..SubjectDetails::default()
    })
}

/// Adds the player's balance to `details`.
async fn with_wallet_balance(page: &PageContext, mut details: SubjectDetails) -> SubjectDetails {
    let player_id = form_player_id(page);
    if player_id.is_empty() {
        return details;
    }

    let currency = details.currency(page);
    let currency_in_words = match currency.as_str() {
        "" => "the default currency".to_owned(),
        name => format!("the currency {name}"),
    };
    let request = pb::GetWalletRequest { player_id, currency };
    match call!(page, wallets.get_wallet(request)).map(|response| response.wallet.unwrap_or_default()) {
        Ok(wallet) if wallet.seq > 0 => details.balance = Some(widgets::amount(wallet.balance)),
        Ok(_) if details.settings.is_some() => {
            let why = if page.has_role(Role::Player) {
                "you have no chips for this table yet: ask the host for some".to_owned()
            } else {
                format!("this player has no wallet for {currency_in_words}: check the spelling, or deposit first")
            };
            details.problem = Some(validation_error(&[("player_id", &why)]));
        }
        Ok(_) => details.balance = Some(html! { span.tag.warn { "A new wallet: check the spelling" } }),
        Err(problem) => details.problem = Some(problem),
    }
    details
}
