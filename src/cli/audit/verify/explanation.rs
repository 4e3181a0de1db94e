//! Explains to a player what an evidence file or a proof file does and does not prove.

use jiff::Timestamp;
use uuid::Uuid;

use super::cuts;
use crate::cli::audit::pots::Pots;
use crate::dealer::Attribution;
use crate::engine::{
    Card, Chips, DealtIn, DeckOrigin, Event, Hand, HouseRules, Low, Outcome, Player, Seat, SeatSet, ShowdownStatus,
    low_in_words,
};
use crate::evidence::receipts::{CutGrade, Receipts};
use crate::evidence::{CheckedHand, LogPosition, Proof, ProofFile, SealedCards, TrustedInputs, UNCUT_CAVEAT};
use crate::fairness::OpenedFrom;
use crate::grpc::actor_to_proto;
use crate::history::{GameEventKind, KnownCards, PlayerLabel, hand_game_events, rfc3339};
use crate::ledger::results;
use crate::lists::records::describe_actor;
use crate::text::escape_for_terminal;

/// Returns the report for a hand that has passed all checks, line by line.
pub(super) fn describe_hand(checked: &CheckedHand, trusted: TrustedInputs<'_>, lists_actions: bool) -> Vec<String> {
    let mut lines: Vec<String> = checked.warnings.iter().map(|warning| format!("WARNING: {warning}")).collect();
    let receipts = trusted.receipts.unwrap_or(Receipts::NONE);
    let has_pledge = checked.hand.pledges().next().is_some();
    if trusted.receipts.is_some() || has_pledge {
        lines.push(cuts::describe_cut_grade(checked, receipts));
    }

    lines.push(describe_own_cards(checked));
    lines.extend(describe_payments(&checked.hand));
    if !has_pledge {
        lines.push(UNCUT_CAVEAT.to_owned());
    }

    lines.extend(describe_file_owner(checked));
    lines.extend(describe_hand_header(checked));
    lines.extend(describe_currency(&checked.hand));
    lines.extend(checked.hand.opening().dealt_in.iter().filter_map(|dealt| describe_seat(checked, dealt)));
    lines.extend(checked.hand.common().map(|card| format!("  Common card: {card}")));

    // A receipt with the hash of the hand's first record counts as a known deck root, because that hash covers the
    // root.
    let has_root =
        trusted.root.is_some() || receipts.for_hand(checked.id).iter().any(|receipt| receipt.opening().is_some());
    let mut unprovable = unprovable_claims(checked, has_root, receipts.grade_cut(checked));
    if lists_actions {
        lines.extend(describe_actions(checked));
        unprovable.push(UNPROVED.to_owned());
    }

    lines.push("Not proved:".to_owned());
    lines.extend(unproved_claims(checked).into_iter().chain(unprovable).map(|line| format!("  - {line}")));
    lines
}

fn describe_file_owner(checked: &CheckedHand) -> Option<String> {
    let owner = checked.hand.opening().dealt_in.iter().find(|dealt| Some(dealt.seat) == checked.own_seat)?;
    let name = player_name(owner);
    Some(match &checked.player {
        Some(recipient) if *recipient != owner.player => {
            format!("The file was made for {recipient}, but your receipts are those of {name}.")
        }
        _ => format!("This is the file of {name}."),
    })
}

/// Lists the keys that signed the checkpoint, so that the reader can notice a key that is known to be stolen.
pub(super) fn describe_signers(signers: &[String]) -> String {
    let lines =
        signers.iter().map(|key| format!("The checkpoint is signed with the key {}.", escape_for_terminal(key)));
    lines.collect::<Vec<_>>().join("\n")
}

fn player_name(dealt: &DealtIn) -> String {
    escape_for_terminal(&PlayerLabel::from(dealt).terminal_label()).into_owned()
}

/// Returns the line about the hand's currency and tournament level, or `None` for the default currency.
fn describe_currency(hand: &Hand) -> Option<String> {
    let opening = hand.opening();
    let level = opening.level.map_or_default(|level| format!(", at level {level} of a tournament, counting breaks"));
    let currency = Some(&opening.currency).filter(|currency| !currency.is_default())?;
    Some(format!("It was played in the currency {}{level}.", currency.as_str()))
}

fn format_cards(cards: impl IntoIterator<Item = Card>) -> String {
    cards.into_iter().map(|card| card.to_string()).collect::<Vec<_>>().join(" ")
}

/// Whether the cards at all `positions` are proved against the deck root.
fn are_cards_proved(checked: &CheckedHand, mut positions: impl Iterator<Item = u8>) -> bool {
    positions.all(|position| checked.proved.card(position).is_some())
}

fn describe_own_cards(checked: &CheckedHand) -> String {
    if checked.hand.revealed().next().is_none() {
        return "No card was dealt.".to_owned();
    }

    if let Some(seat) = checked.own_seat {
        let positions = || checked.deal.positions_dealt_to(seat);
        let proved = format_cards(positions().filter_map(|position| checked.proved.card(position)));
        if are_cards_proved(checked, positions()) {
            return format!("Your cards {proved} were the ones due to seat {seat}.");
        }
        let rest = "The others are not proved: see below.";
        return match proved.len() {
            0 => format!("You had seat {seat}. Your cards are not proved: see below."),
            _ => format!("Of your cards, {proved} came from the positions due to seat {seat}. {rest}"),
        };
    }

    let stranger =
        checked.player.as_ref().map(|id| format!("{} was not in this hand. ", escape_for_terminal(id.as_str())));
    let claim = if are_cards_proved(checked, checked.hand.revealed()) {
        "The cards below were the ones due to their seats."
    } else {
        "Each seat got the positions that were due to it. The cards are not proved: see below."
    };
    stranger.unwrap_or_default() + claim
}

fn describe_payments(hand: &Hand) -> Vec<String> {
    if let Some(Outcome::Voided(reason)) = hand.outcome() {
        let reason = escape_for_terminal(reason);
        return vec![format!("The hand was voided, and every player got their chips back. The reason: {reason}")];
    }
    if hand.awards().is_empty() {
        return vec!["Nobody put in a chip, so there was no pot.".to_owned()];
    }

    let is_winner = |seat: Seat| hand.awards().iter().flat_map(|award| &award.shares).any(|share| share.0 == seat);
    let winners = results(hand).into_iter().filter(|result| is_winner(result.seat));
    let mut lines: Vec<String> = winners.map(|it| format!("Seat {} won {} by the rules.", it.seat, it.won)).collect();
    if hand.rake_taken() > Chips::ZERO {
        lines.push(format!(
            "The house took a rake of {}{}.",
            hand.rake_taken(),
            describe_rake_rule(hand).unwrap_or_default()
        ));
    }

    let name = |seat| hand.opening().dealt_in.iter().find(|it| it.seat == seat).map_or_default(player_name);
    lines.extend(Pots::from(hand).describe(name));
    lines
}

/// Describes the rake rule. The house writes the rule into the record, so the player must be able to check it.
fn describe_rake_rule(hand: &Hand) -> Option<String> {
    let rake = hand.rules().rake?;
    let cap = rake.caps().get(hand.players().count().checked_sub(2)?)?.map(|cap| format!(", at most {cap}"));
    Some(format!(" ({} for each {} in the pot{})", rake.amount(), rake.step(), cap.unwrap_or_default()))
}

fn describe_hand_header(checked: &CheckedHand) -> [String; 5] {
    let CheckedHand { id, logged, hand, .. } = checked;
    let stakes = hand.stakes();
    let rules = hand.rules();
    let is_preset = HouseRules { rake: None, ..*rules } == rules.preset.rules()
        || hand.opening().level.is_some() && *rules == rules.preset.tournament_rules();

    let began_at = Timestamp::from_second(checked.records[0].origin.at.0.div_euclid(1_000_000));
    let dealt_at = began_at.map_or_default(|at| format!(", dealt at {at}"));
    let claim = if checked.warnings.is_empty() { "Every" } else { "Apart from the warnings, every" };
    let LogPosition { origin, index, size, table, .. } = logged;

    [
        format!("Hand {id} is number {} of table {table}{dealt_at}.", hand.number()),
        format!("It is entry {index} of the log {}, signed at size {size}.", escape_for_terminal(origin)),
        describe_signers(&logged.signers),
        format!("The deck_root is {}.", checked.deal.root),
        format!(
            "{claim} action and payment follows the rules: {}{}, bets {}/{}, ante {}, bring-in {}.",
            rules.preset.name(),
            if is_preset { "" } else { " with changes" },
            stakes.small_bet(),
            stakes.big_bet(),
            stakes.ante(),
            stakes.bring_in()
        ),
    ]
}

fn describe_seat(checked: &CheckedHand, dealt: &DealtIn) -> Option<String> {
    let hand = &checked.hand;
    let seat = dealt.seat;
    let player = hand.player(seat)?;

    let format_card = |position| checked.known.card(position).map_or_else(|| "??".to_owned(), |card| card.to_string());
    let down: Vec<String> = player.down().map(format_card).collect();

    let end = match player.showing() {
        _ if player.folded => "; folded".to_owned(),
        // Only a settled hand has a low to show, because a hand can be voided before its last cards are dealt.
        ShowdownStatus::Shown if hand.outcome() == Some(&Outcome::Settled) => {
            let known = player.down().filter_map(|position| checked.known.card(position));
            let low = Low::of(known.chain(player.board()).chain(hand.common()).collect());
            format!("; showed {}", low_in_words(low))
        }
        ShowdownStatus::Shown => "; showed".to_owned(),
        ShowdownStatus::Mucked => "; mucked".to_owned(),
        ShowdownStatus::Waiting | ShowdownStatus::Offered => String::new(),
    };
    let timed_out = if seats_out_of_time(checked).contains(seat) {
        "; timed out"
    } else if seats_timed_out_as_away(checked).contains(seat) {
        "; timed out as away"
    } else {
        ""
    };

    let (_, stack) = hand.stacks().into_iter().find(|(at, _)| *at == seat)?;
    let held = if down.is_empty() {
        "no cards".to_owned()
    } else {
        format!("down {}, up {}", down.join(" "), format_cards(player.board()))
    };
    Some(format!("  Seat {seat}, {}: {held}{timed_out}{end}; stack {} -> {stack}", player_name(dealt), dealt.stack))
}

fn seats_out_of_time(checked: &CheckedHand) -> SeatSet {
    checked.timed_out_seats(false)
}

fn seats_timed_out_as_away(checked: &CheckedHand) -> SeatSet {
    checked.timed_out_seats(true)
}

/// Lists the claims that this file does not prove, but that another file could.
fn unproved_claims(checked: &CheckedHand) -> Vec<String> {
    let hand = &checked.hand;
    let mut gaps = Vec::new();
    if !are_cards_proved(checked, hand.revealed()) {
        gaps.push("That the open cards came from the deck: the hand was voided without its key.".to_owned());
    }

    let is_hidden = |player: &Player| player.down().any(|position| checked.known.card(position).is_none());
    if checked.own_seat.and_then(|seat| hand.player(seat)).is_some_and(is_hidden) {
        gaps.push(format!("Your down cards. {}", explain_hidden_cards(&checked.sealed)));
    }

    let mucked = hand.players().filter(|(_, player)| player.showing() == ShowdownStatus::Mucked && is_hidden(player));
    if let Some(seats) = mucked.map(|(seat, _)| seat).collect::<SeatSet>().format_seat_list() {
        gaps.push(format!("That the mucked cards of {seats} lost. Evidence with those cards shows it."));
    }

    let is_whole = are_cards_proved(checked, (0..).take(Card::COUNT));
    if !is_whole {
        let is_due = hand.opening().settings.open_decks && hand.outcome() == Some(&Outcome::Settled);
        let why = if is_due { "The hand was settled without its key." } else { "An opened deck shows it." };
        gaps.push(format!("That the rest of the deck had each card once. {why}"));
    }
    gaps
}

fn explain_hidden_cards(sealed: &SealedCards) -> String {
    match sealed {
        SealedCards::NoKey => "They are sealed, and were not opened. Add --card-key with your secret key.".to_owned(),
        SealedCards::OtherKey => "They were not opened: they are sealed to another key than yours.".to_owned(),
        SealedCards::Unproved(opened) => {
            format!("They open as {}, but the file has no paths to prove them.", format_cards(opened.iter().copied()))
        }
        SealedCards::Absent | SealedCards::Proved => "The file has no proof of them.".to_owned(),
    }
}

/// Lists the claims that no evidence file can prove.
fn unprovable_claims(checked: &CheckedHand, has_root: bool, grade: CutGrade) -> Vec<String> {
    let hand = &checked.hand;
    let shuffle_claim = match hand.opening().bond.origin {
        DeckOrigin::Scripted => "That the deck was random. It was not: the record says that it was scripted.",
        DeckOrigin::OsEntropy => "That the house did not choose the deck.",
    };
    let root = "That the deck was fixed before the play. Add --root with the deck_root shown when the hand began.";
    let is_voided = matches!(hand.outcome(), Some(Outcome::Voided(_)));
    let restarts =
        checked.records.iter().filter(|record| matches!(record.events[..], [Event::ClockRestarted { .. }])).count();

    let mut claims = Vec::new();
    if matches!(grade, CutGrade::None(_)) {
        claims.push(shuffle_claim.to_owned());
    }
    if hand.positions().is_some()
        && let Some(seats) = hand.missing_cuts().format_seat_list()
    {
        claims.push(format!("That no cut of {seats} came in time."));
    }
    claims.push("That the house kept the hidden cards secret.".to_owned());
    if !has_root {
        claims.push(root.to_owned());
    }

    if is_voided {
        claims.push("That the house had a good reason to void the hand.".to_owned());
    }
    if restarts > 0 {
        claims.push(format!("That an outage caused each restart of a player's clock. Restarts: {restarts}."));
    }
    if let Some(seats) = seats_out_of_time(checked).format_seat_list() {
        claims.push(format!("That time was really up for {seats}. The house writes the times."));
    }
    if let Some(seats) = seats_timed_out_as_away(checked).format_seat_list() {
        claims.push(format!("That the player was away when the dealer acted for {seats}. `reconcile` checks that."));
    }

    claims.push("That these are the actions, stacks and rules that the players saw. Compare them.".to_owned());
    claims.push("That the house shows everybody the same log. A log watcher checks that.".to_owned());
    claims
}

/// Why a proof file without a trusted deck root is `UNCHECKED`.
pub(super) const NEEDS_ROOT: &str = "\
nothing is proved, because the file was only checked against itself, and anybody can write such a file.
Verify it together with the evidence of its hand, or add --root with the deck_root that you saw when the hand began.";

/// Describes what a valid proof shows.
pub(super) fn describe_proof(file: &ProofFile) -> Vec<String> {
    let mut lines = vec![format!("hand {}, root {}", Uuid::from_bytes(file.hand.0), file.root)];
    match &file.proof {
        Proof::Card { .. } | Proof::Hand(_) => {
            lines.extend(file.cards().iter().map(|(position, card)| format!("position {position}: {card}")));
        }
        Proof::Deck(opened) => {
            let order: Vec<String> = opened.order.iter().map(ToString::to_string).collect();
            lines.push(format!("order: {}", order.join(" ")));
            lines.push(
                match &opened.from {
                    OpenedFrom::Script { .. } => "scripted: the deck was not changed, but it is not random",
                    OpenedFrom::Seed(_) => "the order follows from the seed, which the house chose",
                }
                .to_owned(),
            );
        }
    }
    lines
}

/// Returns the caveat that a card proof does not show who got the card, or even that it was dealt. Returns `None` for a
/// proof of the whole deck.
pub(super) fn unchecked_seat_warning(file: &ProofFile) -> Option<String> {
    let what = match file.proof {
        Proof::Card { .. } => "The seat was not checked: this does not show who got the card, or that it was dealt.",
        Proof::Hand(_) => "The seats were not checked: this does not show who got the cards, or that they were dealt.",
        Proof::Deck(_) => return None,
    };
    Some(format!("{what} The evidence of the hand does."))
}

const UNPROVED: &str =
    "That these callers sent the requests. The house has signed their names, but the callers sign nothing.";

fn describe_actions(checked: &CheckedHand) -> Vec<String> {
    let mut lines = vec!["The signed actions:".to_owned()];
    let mut hand = Hand::default();

    for record in &checked.records {
        // A request causes only the first action of its record. Later ones, such as a muck, follow from the rules.
        // A cut is not an action, so nothing that follows it in its record belongs to the player who cut.
        let is_cut = matches!(record.events.first(), Some(Event::CutMade { .. }));
        let mut requester = (!is_cut).then(|| Attribution::Direct(record.origin.clone()));

        // The hand has been verified, so its events apply.
        for event in hand_game_events(&mut hand, record.origin.at, &record.events).unwrap_or_default() {
            let deed = event.deed(&KnownCards::default());
            let line = match event.what {
                GameEventKind::StreetDealt(_) => format!("  {deed}"),
                GameEventKind::HandStarted(..)
                | GameEventKind::Acted { .. }
                | GameEventKind::HandSettled(_)
                | GameEventKind::HandVoided(_) => {
                    let who = event.about.map_or_default(|(seat, player)| format!("Seat {seat} ({player}) "));
                    let by = describe_actor(&actor_to_proto(&requester.take().unwrap_or(Attribution::Dealer)));
                    format!("    {}  {who}{deed}  [by {by}]", rfc3339(event.at))
                }
                _ => continue,
            };
            lines.push(escape_for_terminal(&line).into_owned());
        }
    }
    lines
}
