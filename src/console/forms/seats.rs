//! Forms that move chips between wallets and seats.

use super::form::{Field, Form, Kind, Subject, done, done_at_table, number, refusal, small_number};
use super::subject;
use crate::console::Access;
use crate::console::http::{Answer, Params};
use crate::console::visit::Visit;
use crate::identity::Role;
use crate::pb;

const WRONG_AMOUNT: &[&str] = &["BUY_IN_OUT_OF_RANGE", "BALANCE_TOO_LOW", "CHIP_LIMIT_REACHED"];

const PLAYER: Field = Field::required("player_id", "Player", Kind::Player, "Pick one, or type their id.")
    .refused_with(&["ALREADY_SEATED"]);
const BUY_IN: Field = Field::required("buy_in", "Buy-in", Kind::Number, "In chips.").refused_with(WRONG_AMOUNT);
const PLACE: Field =
    Field::optional("seat", "Seat", Kind::Number, "Empty: the first free one.").refused_with(&["SEAT_TAKEN"]);
const NAME: Field = Field::optional("display_name", "Name", Kind::Text, "Optional. It stays in the records for ever.");
const DEAL_IN: Field =
    Field::optional("deal_in", "Deal them in at once", Kind::Checkbox, "They pay antes even if they are not there.");

pub const SEAT: Form = Form {
    name: "seat",
    title: "Take the seat",
    effect: "Moves the buy-in from the player's wallet to a seat. They are dealt in from the next hand.",
    method: "TakeSeat",
    subject: Subject::BuyIn,
    fields: &[PLAYER, BUY_IN, PLACE, NAME],
    asks_first: true,
    run: |visit| Box::pin(seat(visit)),
};

const SEAT_SITTING_OUT: Form = Form {
    effect: "Moves the buy-in from the player's wallet to a seat. Unless you deal them in at once, they sit out and \
             pay no antes until they press “Sit in”.",
    fields: &[PLAYER, BUY_IN, PLACE, NAME, DEAL_IN],
    ..SEAT
};

const OWN_SEAT: Form = Form {
    effect: "Moves the buy-in from your wallet to a seat. You are dealt in from the next hand.",
    fields: &[BUY_IN, PLACE, NAME],
    ..SEAT
};

pub const ADD_CHIPS: Form = Form {
    name: "add-chips",
    title: "Add chips",
    effect: "Moves more chips from the player's wallet to their seat.",
    method: "AddChips",
    subject: Subject::Seat,
    fields: &[Field::required("amount", "Amount", Kind::Number, "In chips.").refused_with(WRONG_AMOUNT)],
    asks_first: true,
    run: |visit| Box::pin(add_chips(visit)),
};

const OWN_CHIPS: Form =
    Form { effect: "Moves more chips from your wallet to your seat.", subject: Subject::BuyIn, ..ADD_CHIPS };

pub const REMOVE: Form = Form {
    name: "remove",
    title: "Free the seat",
    effect: "The player's chips go to their wallet. A player who is in a hand checks or folds until it is over.",
    method: "LeaveSeat",
    subject: Subject::Seat,
    fields: &[],
    asks_first: true,
    run: |visit| Box::pin(remove(visit, false)),
};

/// Replaces [`REMOVE`] for visitors who may not act for the player.
const REMOVE_AFTER_PLAY: Form = Form {
    effect: "The player's chips go to their wallet. A player who is in a hand first plays it to its end.",
    run: |visit| Box::pin(remove(visit, true)),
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
    asks_first: true,
    run: |visit| Box::pin(close(visit)),
};

/// Returns the variant of `form` that suits the visitor's role and the form's values.
pub fn variant(visit: &Visit, values: &Params, form: &'static Form) -> &'static Form {
    match form.name {
        "seat" if visit.is(Role::Player) => &OWN_SEAT,
        "seat" if values.has("sitting_out") => &SEAT_SITTING_OUT,
        "seat" => &SEAT,
        "add-chips" if visit.is(Role::Player) => &OWN_CHIPS,
        "remove" if visit.is(Role::Player) => &LEAVE,
        "remove" if !visit.may("Act") => &REMOVE_AFTER_PLAY,
        _ => form,
    }
}

/// Sets whether the newly seated player starts by sitting out. This requires tokens, because without them the player
/// could not sign in to sit in.
pub fn fill(visit: &Visit, values: &mut Params, table: Option<&pb::TableSettings>) {
    let is_cash = table.is_some_and(|table| table.tournament.is_none());
    let sits_out = is_cash && visit.console.access == Access::Tokens && !visit.is(Role::Player);
    values.set("sitting_out", if sits_out { "on" } else { "" });
}

fn ids(visit: &Visit) -> [String; 3] {
    [visit.param("table_id"), subject::player(visit), visit.param("request_id")]
}

async fn seat(visit: &Visit) -> Answer {
    let ([table_id, player_id, request_id], display_name) = (ids(visit), visit.param("display_name"));
    let (buy_in, seat) = (number(&visit.params, "buy_in").unwrap_or_default(), small_number(&visit.params, "seat"));
    let sitting_out = visit.params.has("sitting_out") && !visit.params.has("deal_in");
    let request = pb::TakeSeatRequest { table_id, player_id, buy_in, seat, request_id, display_name, sitting_out };
    match call!(visit, tables.take_seat(request)) {
        Err(problem) if sitting_out && problem.reason == "UPGRADE_NOT_FINISHED" => {
            Err(refusal(&[(DEAL_IN.name, "this must be ticked until an operator runs `razz-dealer migrate --finish`")]))
        }
        answer => answer.map(|_| done_at_table(visit)),
    }
}

async fn add_chips(visit: &Visit) -> Answer {
    let ([table_id, player_id, request_id], amount) = (ids(visit), number(&visit.params, "amount").unwrap_or_default());
    let request = pb::AddChipsRequest { table_id, player_id, amount, request_id };
    call!(visit, tables.add_chips(request)).map(|_| done_at_table(visit))
}

async fn remove(visit: &Visit, play_on: bool) -> Answer {
    let [table_id, player_id, request_id] = ids(visit);
    let request = pb::LeaveSeatRequest { table_id, player_id, request_id, after_hand: !play_on, play_on };
    let guests = call!(visit, tables.leave_seat(request))?.table.and_then(|table| table.settings?.guests);
    // After leaving, a player who is not a guest can no longer see the private table, so redirect to the room.
    let is_stranger =
        visit.is(Role::Player) && guests.is_some_and(|it| !it.player_ids.contains(&visit.caller.player_id));
    Ok(if is_stranger { done(visit, "/", &[]) } else { done_at_table(visit) })
}

async fn close(visit: &Visit) -> Answer {
    let [table_id, _, request_id] = ids(visit);
    let request = pb::CloseTableRequest { table_id, request_id, after_hand: true };
    call!(visit, tables.close_table(request)).map(|_| done_at_table(visit))
}
