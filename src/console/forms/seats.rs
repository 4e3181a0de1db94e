//! Forms that move chips between wallets and seats.

use super::form::{Field, FieldKind, Form, Subject, parse_i32, parse_number, redirect_to_result, redirect_to_table};
use super::subject;
use crate::console::Access;
use crate::console::context::PageContext;
use crate::console::http::{PageResult, Params};
use crate::identity::Role;
use crate::pb;
use crate::pb::ErrorReason;

const AMOUNT_ERRORS: &[ErrorReason] =
    &[ErrorReason::BuyInOutOfRange, ErrorReason::BalanceTooLow, ErrorReason::ChipLimitReached];

const PLAYER: Field = Field::required("player_id", "Player", FieldKind::Player, "Pick one, or type their id.")
    .with_reasons(&[ErrorReason::AlreadySeated]);
const BUY_IN: Field = Field::required("buy_in", "Buy-in", FieldKind::Number, "In chips.").with_reasons(AMOUNT_ERRORS);
const SEAT_NUMBER: Field = Field::optional("seat", "Seat", FieldKind::Number, "Empty: the first free one.")
    .with_reasons(&[ErrorReason::SeatTaken]);
const NAME: Field =
    Field::optional("display_name", "Name", FieldKind::Text, "Optional. It stays in the records for ever.");
const DEAL_IN: Field = Field::optional(
    "deal_in",
    "Deal them in at once",
    FieldKind::Checkbox,
    "They pay antes even if they are not there.",
);

pub const SEAT: Form = Form {
    name: "seat",
    title: "Take the seat",
    effect: "Moves the buy-in from the player's wallet to a seat. They are dealt in from the next hand.",
    method: "TakeSeat",
    subject: Subject::BuyIn,
    fields: &[PLAYER, BUY_IN, SEAT_NUMBER, NAME],
    needs_confirmation: true,
    run: |page| Box::pin(take_seat(page)),
};

const SEAT_SITTING_OUT: Form = Form {
    effect: "Moves the buy-in from the player's wallet to a seat. Unless you deal them in at once, they sit out and \
             pay no antes until they press “Sit in”.",
    fields: &[PLAYER, BUY_IN, SEAT_NUMBER, NAME, DEAL_IN],
    ..SEAT
};

const OWN_SEAT: Form = Form {
    effect: "Moves the buy-in from your wallet to a seat. You are dealt in from the next hand.",
    fields: &[BUY_IN, SEAT_NUMBER, NAME],
    ..SEAT
};

pub const ADD_CHIPS: Form = Form {
    name: "add-chips",
    title: "Add chips",
    effect: "Moves more chips from the player's wallet to their seat.",
    method: "AddChips",
    subject: Subject::Seat,
    fields: &[Field::required("amount", "Amount", FieldKind::Number, "In chips.").with_reasons(AMOUNT_ERRORS)],
    needs_confirmation: true,
    run: |page| Box::pin(add_chips(page)),
};

const ADD_OWN_CHIPS: Form =
    Form { effect: "Moves more chips from your wallet to your seat.", subject: Subject::BuyIn, ..ADD_CHIPS };

pub const REMOVE: Form = Form {
    name: "remove",
    title: "Free the seat",
    effect: "The player's chips go to their wallet. A player who is in a hand checks or folds until it is over.",
    method: "LeaveSeat",
    subject: Subject::Seat,
    fields: &[],
    needs_confirmation: true,
    run: |page| Box::pin(leave_seat(page, false)),
};

/// The variant of [`REMOVE`] for visitors who may not call `Act`. It lets the player finish their hand.
const REMOVE_AFTER_PLAY: Form = Form {
    effect: "The player's chips go to their wallet. A player who is in a hand first plays it to its end.",
    run: |page| Box::pin(leave_seat(page, true)),
    ..REMOVE
};

const LEAVE: Form = Form {
    title: "Leave the table",
    effect: "Your chips go to your wallet. If you are in a hand, the dealer checks or folds for you until it is over.",
    ..REMOVE
};

pub const CLOSE: Form = Form {
    name: "close-table",
    title: "Close the table",
    effect: "The open hand is finished. Then all chips go to the wallets. The table cannot be opened again. \
             Leave the tables of a running tournament to its director.",
    method: "CloseTable",
    subject: Subject::Table,
    fields: &[],
    needs_confirmation: true,
    run: |page| Box::pin(close_table(page)),
};

/// Returns the variant of `form` that suits the visitor's role and the form's values.
pub fn select_form_variant(page: &PageContext, values: &Params, form: &'static Form) -> &'static Form {
    // The visitor of the demo is both staff and a player.
    let is_own_seat = page.is_demo() && values.get("player_id") == page.player();

    match form.name {
        "seat" if page.has_role(Role::Player) => &OWN_SEAT,
        "seat" if values.has("sitting_out") => &SEAT_SITTING_OUT,
        "seat" => &SEAT,
        "add-chips" if page.has_role(Role::Player) => &ADD_OWN_CHIPS,
        "remove" if page.has_role(Role::Player) || is_own_seat => &LEAVE,
        "remove" if !page.may_call("Act") => &REMOVE_AFTER_PLAY,
        _ => form,
    }
}

/// Sets the form's `sitting_out` value. When staff seat a player at a cash table, the player initially sits out. This
/// applies only if the console uses tokens, because the player could not otherwise sign in and join the game.
pub fn set_sitting_out_field(page: &PageContext, values: &mut Params, table: Option<&pb::TableSettings>) {
    let is_cash = table.is_some_and(|table| table.tournament.is_none());
    let sits_out = is_cash && page.console.access == Access::Tokens && !page.has_role(Role::Player);
    values.set("sitting_out", if sits_out { "on" } else { "" });
}

fn table_player_request_ids(page: &PageContext) -> [String; 3] {
    [page.param("table_id"), subject::form_player_id(page), page.param("request_id")]
}

async fn take_seat(page: &PageContext) -> PageResult {
    let [table_id, player_id, request_id] = table_player_request_ids(page);
    let display_name = page.param("display_name");
    let buy_in = parse_number(&page.params, "buy_in").unwrap_or_default();
    let seat = parse_i32(&page.params, "seat");
    let sitting_out = page.params.has("sitting_out") && !page.params.has("deal_in");
    let request = pb::TakeSeatRequest { table_id, player_id, buy_in, seat, request_id, display_name, sitting_out };
    call!(page, tables.take_seat(request)).map(|_| redirect_to_table(page))
}

async fn add_chips(page: &PageContext) -> PageResult {
    let [table_id, player_id, request_id] = table_player_request_ids(page);
    let amount = parse_number(&page.params, "amount").unwrap_or_default();
    let request = pb::AddChipsRequest { table_id, player_id, amount, request_id };
    call!(page, tables.add_chips(request)).map(|_| redirect_to_table(page))
}

async fn leave_seat(page: &PageContext, play_on: bool) -> PageResult {
    let [table_id, player_id, request_id] = table_player_request_ids(page);
    let request =
        pb::LeaveSeatRequest { table_id, player_id, request_id, after_hand: !play_on, play_on, cancellable: false };
    let guests = call!(page, tables.leave_seat(request))?.table.and_then(|table| table.settings?.guests);
    // After leaving, a player who is not a guest can no longer see the private table, so redirect to the start page.
    let loses_access =
        page.has_role(Role::Player) && guests.is_some_and(|it| !it.player_ids.contains(&page.caller.player_id));
    Ok(if loses_access { redirect_to_result(page, "/", &[]) } else { redirect_to_table(page) })
}

async fn close_table(page: &PageContext) -> PageResult {
    let [table_id, _, request_id] = table_player_request_ids(page);
    let request = pb::CloseTableRequest { table_id, request_id, after_hand: true };
    call!(page, tables.close_table(request)).map(|_| redirect_to_table(page))
}
