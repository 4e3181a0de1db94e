//! The "New game" form, which creates a private self-service table for friends and deposits their chips.

use maud::{Html, html};
use prost_types::Duration;

use super::form::{Field, FieldKind, Form, Subject, parse_number, redirect_to_result, validation_error};
use super::parse::{MIN_SMALL_BET, split_player_ids, suggest_cents};
use super::settings::create_table;
use super::subject::SubjectDetails;
use crate::client::{Problem, ProblemKind};
use crate::console::context::PageContext;
use crate::console::html::{errors, format, links, widgets};
use crate::console::http::{PageResult, Params};
use crate::engine::{PlayerId, TableSettings};
use crate::ledger::HOUSE;
use crate::pb;
use crate::pb::ErrorReason;

const NAME: &str = "settings.display_name";
const STAKES: &str = "settings.stakes.small_bet";
const CURRENCY: &str = "settings.currency";
/// The maximum starting stack. Together with `MAX_REBUYS`, it keeps a deposit far below a wallet's maximum balance.
const MAX_CHIPS: i64 = 1_000_000_000;
const MAX_REBUYS: i64 = 100;
const MAX_PLAYERS: usize = TableSettings::MAX_GUESTS;
const TIME_TO_ACT: Duration = Duration { seconds: 60, nanos: 0 };
/// After an early all-in, the streets take 2.8 seconds of this, and beginners need the rest to read all the cards.
const DEAL_AFTER: Duration = Duration { seconds: 9, nanos: 0 };

pub const START: Form = Form {
    name: "new-game",
    title: "Start the game",
    effect: "Opens a private table with eight seats, and gives each player the chips to sit down and to rebuy. \
             Chips from earlier games stay in their wallets, and allow more rebuys.",
    method: "CreateTable",
    subject: Subject::Room,
    fields: &[
        Field::required(
            "players",
            "Players",
            FieldKind::Players,
            "Exactly as in the invitations, with spaces between.",
        ),
        Field::required(STAKES, "Stakes", FieldKind::Text, "The small and the big bet."),
        Field::required("chips", "Chips", FieldKind::Number, "What each player sits down with."),
        Field::optional(
            "rebuys",
            "Rebuys",
            FieldKind::Number,
            "How often each can take as many again without asking you.",
        ),
        Field::optional(CURRENCY, "Currency", FieldKind::Currency, "Empty: the default currency."),
        Field::optional(NAME, "Name", FieldKind::Text, "Of the table."),
    ],
    needs_confirmation: true,
    run: |page| Box::pin(start_game(page)),
};

struct Game {
    players: Vec<String>,
    small_bet: i64,
    chips: i64,
    /// The amount to deposit for each player. It does not depend on any balance, so a retry sends identical requests.
    deposit: i64,
}

pub fn fill_defaults(page: &PageContext, values: &mut Params) {
    let name = page.today().strftime("Game of %B %-d").to_string();
    for (field, default_value) in [(STAKES, "20/40"), ("chips", "1,000"), ("rebuys", "2"), (NAME, &name)] {
        if !values.has(field) {
            values.set(field, default_value);
        }
    }
}

/// Validates the game before the confirmation page is shown, and adds the deposit to that page.
pub fn add_game_preview(values: &Params, details: &mut SubjectDetails) {
    details.heading = Some("New game");
    match parse_game(values) {
        Ok(game) if values.has("request_id") && !values.has("stage") => {
            details.facts.push(("Deposit for each player", widgets::amount(game.deposit)));
        }
        game => details.problem = game.err(),
    }
}

/// Returns a warning if any of the players is already a guest at one of the newest open tables. The host can start a
/// second game by accident, because the host's link leads to this form even in the middle of a game.
pub async fn duplicate_game_warning(page: &PageContext) -> Option<Html> {
    let players = parse_players(page.params.get("players")).ok()?;
    let request = pb::ListTablesRequest { all_currencies: true, ..Default::default() };
    let newest = call!(page, tables.list_tables(request)).ok()?.tables;
    let table = newest.iter().find(|table| {
        let guests = table.settings.as_ref().and_then(|settings| settings.guests.as_ref());
        let is_theirs = guests.is_some_and(|guests| guests.player_ids.iter().any(|guest| players.contains(guest)));
        is_theirs && !table.closing && table.table_id != page.params.get("request_id")
    })?;
    let link = links::table(page, &table.table_id, &format::table_name(&table.table_id, table.settings.as_ref()));
    Some(html! {
        (link) " is still open for some of these players. A new game gives them a second table, and more chips."
    })
}

fn parse_game(values: &Params) -> PageResult<Game> {
    START.validate_values(values)?;
    let [small_bet, chips, rebuys] =
        [STAKES, "chips", "rebuys"].map(|name| parse_number(values, name).unwrap_or_default());
    let players = parse_players(values.get("players")).map_err(|why| validation_error(&[("players", &why)]))?;

    let big_bet = small_bet.saturating_mul(2);
    let (field, why) = if small_bet < MIN_SMALL_BET {
        let in_cents = suggest_cents(small_bet);
        (STAKES, format!("expected a small bet of at least {MIN_SMALL_BET} and its double, such as 20/40. {in_cents}"))
    } else if chips < big_bet {
        ("chips", format!("expected at least one big bet: {}", format::number(big_bet)))
    } else if chips > MAX_CHIPS {
        ("chips", format!("expected at most {}", format::number(MAX_CHIPS)))
    } else if rebuys > MAX_REBUYS {
        ("rebuys", format!("expected at most {MAX_REBUYS}"))
    } else {
        return Ok(Game { players, small_bet, chips, deposit: chips * (1 + rebuys) });
    };
    Err(validation_error(&[(field, &why)]))
}

fn parse_players(typed: &str) -> Result<Vec<String>, String> {
    let words = split_player_ids(typed, &[]).into_iter().flat_map(|word| word.split(','));
    let names: Vec<String> = words.filter(|name| !name.is_empty()).map(str::to_owned).collect();
    if !(1..=MAX_PLAYERS).contains(&names.len()) {
        return Err(format!("expected 1 to {MAX_PLAYERS} names, as in: ann bob"));
    }
    for (index, name) in names.iter().enumerate() {
        let why = match PlayerId::new(name) {
            None => "cannot be used: write up to 64 letters, digits or signs, without accents",
            Some(_) if name == HOUSE => "is reserved: choose another one",
            Some(_) if names[..index].contains(name) => "is there twice: give each player their own",
            Some(_) => continue,
        };
        return Err(format!("the name {name} {why}"));
    }
    Ok(names)
}

/// Creates the table and then deposits the chips. In this order, no chips move if the dealer rejects the table. All
/// calls can share the form's request ID, because request IDs are scoped to one table or wallet.
async fn start_game(page: &PageContext) -> PageResult {
    let game = parse_game(&page.params)?;

    let settings = pb::TableSettings {
        display_name: page.param(NAME),
        stakes: Some(pb::Stakes { small_bet: game.small_bet, ..Default::default() }),
        rules: Some(pb::HouseRules { preset: pb::RulesPreset::FullTilt.into(), ..Default::default() }),
        rake: Some(pb::Rake { none: true, ..Default::default() }),
        max_buy_in: game.chips,
        time_to_act: Some(TIME_TO_ACT),
        deal_after: Some(DEAL_AFTER),
        currency: page.param(CURRENCY),
        self_service: true,
        guests: Some(pb::Guests { player_ids: game.players.clone() }),
        ..Default::default()
    };
    let table_id = create_table(page, settings).await?;

    for (index, player) in game.players.iter().enumerate() {
        let request = pb::DepositRequest {
            player_id: player.clone(),
            amount: game.deposit,
            currency: page.param(CURRENCY),
            // The table's ID is the form's request ID.
            request_id: table_id.clone(),
            reference: "New game".to_owned(),
            ..Default::default()
        };
        call!(page, wallets.deposit(request)).map_err(|why| partial_failure_error(why, &game.players[index..]))?;
    }

    Ok(redirect_to_result(page, &format!("/tables/{table_id}"), &[]))
}

/// Rewrites the error of a rejected deposit to say that the table was created, and to list the players who still lack
/// chips. The original error would suggest that nothing was done.
fn partial_failure_error(why: Problem, players: &[String]) -> Problem {
    if !matches!(why.kind, ProblemKind::Refused | ProblemKind::NotAllowed) || why.reason == ErrorReason::RequestIdReused
    {
        return why;
    }
    let players = players.join(", ");
    let cause = errors::explain(&why);
    let message = format!(
        "the table is open, but these players got no chips yet: {players}. {cause} To finish, correct that and send \
         this form again, unchanged"
    );
    Problem::new(why.kind, message)
}
