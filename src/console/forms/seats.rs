//! Forms that move chips between wallets and seats.

use super::form::{Field, Form, Kind, Subject, done_at_table, number, small_number};
use crate::console::http::Answer;
use crate::console::visit::Visit;
use crate::pb;

const WRONG_AMOUNT: &[&str] = &["BUY_IN_OUT_OF_RANGE", "BALANCE_TOO_LOW", "CHIP_LIMIT_REACHED"];

pub const SEAT: Form = Form {
    name: "seat",
    title: "Take the seat",
    effect: "Moves the buy-in from the player's wallet to a seat.",
    method: "TakeSeat",
    subject: Subject::BuyIn,
    fields: &[
        Field::required("player_id", "Player", Kind::Text, "The id of their wallet.").refused_with(&["ALREADY_SEATED"]),
        Field::required("buy_in", "Buy-in", Kind::Number, "In chips.").refused_with(WRONG_AMOUNT),
        Field::optional("seat", "Seat", Kind::Number, "Empty: the first free one.").refused_with(&["SEAT_TAKEN"]),
        Field::optional("display_name", "Name", Kind::Text, "Optional. It stays in the records for ever."),
    ],
    asks_first: true,
    run: |visit| Box::pin(seat(visit)),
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

/// It replaces [`REMOVE`] for visitors who may not act for the player.
pub const REMOVE_AFTER_PLAY: Form = Form {
    effect: "The player's chips go to their wallet. A player who is in a hand first plays it to its end.",
    run: |visit| Box::pin(remove(visit, true)),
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

fn ids(visit: &Visit) -> [String; 3] {
    ["table_id", "player_id", "request_id"].map(|name| visit.param(name))
}

async fn seat(visit: &Visit) -> Answer {
    let ([table_id, player_id, request_id], display_name) = (ids(visit), visit.param("display_name"));
    let (buy_in, seat) = (number(&visit.params, "buy_in").unwrap_or_default(), small_number(&visit.params, "seat"));
    let request =
        pb::TakeSeatRequest { table_id, player_id, buy_in, seat, request_id, display_name, sitting_out: false };
    call!(visit, tables.take_seat(request)).map(|_| done_at_table(visit))
}

async fn add_chips(visit: &Visit) -> Answer {
    let ([table_id, player_id, request_id], amount) = (ids(visit), number(&visit.params, "amount").unwrap_or_default());
    let request = pb::AddChipsRequest { table_id, player_id, amount, request_id };
    call!(visit, tables.add_chips(request)).map(|_| done_at_table(visit))
}

async fn remove(visit: &Visit, play_on: bool) -> Answer {
    let [table_id, player_id, request_id] = ids(visit);
    let request = pb::LeaveSeatRequest { table_id, player_id, request_id, after_hand: !play_on, play_on };
    call!(visit, tables.leave_seat(request)).map(|_| done_at_table(visit))
}

async fn close(visit: &Visit) -> Answer {
    let [table_id, _, request_id] = ids(visit);
    let request = pb::CloseTableRequest { table_id, request_id, after_hand: true };
    call!(visit, tables.close_table(request)).map(|_| done_at_table(visit))
}
