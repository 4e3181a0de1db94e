//! Writes hands in the `PokerStars` text format, which poker trackers can import.
//!
//! A chip of the default currency is written as one cent, because trackers expect dollars from `PokerStars` and many
//! skip play-money hands. Other currencies are written as plain chips.

mod names;

use std::fmt::Write;

use sha2::{Digest, Sha256};

use super::{AutoActionReason, EndedHand, GameEvent, GameEventKind, PotPart};
use crate::engine::{
    Action, Award, Card, Chips, Currency, Low, LowClass, PerSeat, Player, Rank, Seat, SeatSet, ShowdownStatus, Street,
};
use crate::history::times::to_new_york_time;
use crate::ledger::HandId;

/// Writes a hand, including its trailing empty lines. Returns `None` for a voided hand, because trackers would count it
/// as played. `sitting_out` has the seats that were sitting out at the deal.
pub fn write(ended: &EndedHand, seat_count: u8, sitting_out: SeatSet, level: Option<u32>) -> Option<String> {
    if ended.is_voided() {
        return None;
    }

    let mut text = write_header(ended, seat_count, level);
    let names = names::player_names(ended);
    for (seat, _) in ended.players() {
        let player = &names[seat];
        let brought = ended.hand.player(seat).map_or(Chips::ZERO, |player| player.brought);
        let state = if sitting_out.contains(seat) { " is sitting out" } else { "" };
        // Writing to a string cannot fail.
        let _ = writeln!(text, "Seat {seat}: {player} ({} in chips){state}", format_amount(ended, brought));
    }

    let mut play = HandWriter::new(ended, &names, sitting_out, text);
    for event in &ended.story {
        play.write_event(event);
    }
    play.write_showdown();
    Some(play.text + &play.winnings_text + &write_summary(ended, &names, &play.outcomes) + "\n\n\n")
}

/// Derives the number that trackers use to identify a hand. It must fit into 63 bits, whereas a hand ID has 128.
///
/// The number combines the hand's start time in milliseconds, which fits until the year 2109, with the last 21 random
/// bits of the ID. Two hands can collide only if they began in the same millisecond, and then with a chance of one in
/// two million.
pub fn hand_number(hand: HandId) -> u64 {
    let id = u128::from_be_bytes(hand.0);
    let millis = id >> 80;
    let random = id & 0x1f_ffff;
    u64::try_from((millis << 21 | random) & u128::from(u64::MAX >> 1)).unwrap_or_default()
}

/// Formats an amount as dollars, such as `$0.04` or `$10`, or as plain chips, such as `1000`, if the currency is not
/// the default.
fn format_amount(ended: &EndedHand, chips: Chips) -> String {
    if !ended.hand.opening().currency.is_default() {
        return chips.to_string();
    }
    match (chips.units() / 100, chips.units() % 100) {
        (whole, 0) => format!("${whole}"),
        (whole, cents) => format!("${whole}.{cents:02}"),
    }
}

fn format_cards(cards: &[Card]) -> String {
    cards.iter().map(Card::to_string).collect::<Vec<_>>().join(" ")
}

/// Formats a low, such as `Lo: 9,7,6,5,A`. Pairs come first.
fn format_low(low: Low) -> String {
    let counts: &[usize] = match low.class() {
        LowClass::Unpaired => &[],
        LowClass::OnePair => &[2],
        LowClass::TwoPair => &[2, 2],
        LowClass::Trips => &[3],
        LowClass::FullHouse => &[3, 2],
        LowClass::Quads => &[4],
    };
    let counts = counts.iter().copied().chain(std::iter::repeat(1));
    let ranks = low.ranks().zip(counts).flat_map(|(rank, count)| std::iter::repeat_n(rank, count));
    format!("Lo: {}", ranks.map(|rank: Rank| rank.letter().to_string()).collect::<Vec<_>>().join(","))
}

/// The outcome of the hand for one player.
#[derive(Clone, Copy, Default)]
struct PlayerOutcome {
    folded_on: Option<Street>,
    /// Whether the player has put in more than the ante.
    has_bet: bool,
    /// Whether the player ran out of time to show or muck.
    timed_out_at_showdown: bool,
    won: Chips,
}

/// The text of a hand so far, and the state needed to write the rest.
struct HandWriter<'a> {
    ended: &'a EndedHand,
    names: &'a PerSeat<String>,
    text: String,
    /// The lines that report winnings, which are appended after the showdown.
    winnings_text: String,
    street: Option<Street>,
    /// Each player's cards that the viewer has seen, in the order dealt.
    seen: PerSeat<Vec<Card>>,
    /// The highest bet of the round.
    highest_bet: Chips,
    /// Whether each player is sitting out, according to the text written so far.
    sitting_out: PerSeat<bool>,
    outcomes: PerSeat<PlayerOutcome>,
    /// The seats that have shown (`true`) or mucked (`false`), in order.
    shown: Vec<(Seat, bool)>,
}

impl<'a> HandWriter<'a> {
    fn new(ended: &'a EndedHand, names: &'a PerSeat<String>, sitting_out: SeatSet, text: String) -> HandWriter<'a> {
        HandWriter {
            ended,
            names,
            text,
            winnings_text: String::new(),
            street: None,
            seen: PerSeat::default(),
            highest_bet: Chips::ZERO,
            sitting_out: PerSeat::from_fn(|seat| sitting_out.contains(seat)),
            outcomes: PerSeat::default(),
            shown: Vec::new(),
        }
    }

    fn write_line(&mut self, line: &str) {
        self.text.extend([line, "\n"]);
    }

    fn write_event(&mut self, event: &GameEvent) {
        if let GameEventKind::StreetDealt(street) = event.what {
            self.begin_street(street);
        }

        let Some((seat, _)) = &event.about else { return };
        let player = &self.names[*seat];
        match &event.what {
            GameEventKind::AntePaid { chips, all_in } => {
                // Subtract any part of the ante that no opponent matched. The dealer returns that part before the first
                // card, but trackers understand only returned bets, not returned antes.
                let paid = format_amount(self.ended, chips.less(self.unmatched_ante(*seat)));
                self.write_line(&format!("{player}: posts the ante {paid}{}", all_in_suffix(*all_in)));
            }
            GameEventKind::CardsDealt(_) => self.write_dealt_cards(*seat, player, event),
            GameEventKind::Acted { action, chips, total_bet, all_in, missing: auto_reason } => {
                self.write_absence(*seat, *auto_reason == Some(AutoActionReason::Away));
                if *auto_reason == Some(AutoActionReason::TimedOut) {
                    self.record_timeout(*seat, player, *action);
                }
                self.write_action(*seat, player, *action, [*chips, *total_bet], *all_in);
            }
            // Chips that are returned before the first street are an unmatched ante, which was subtracted above.
            GameEventKind::BetReturned(chips) if self.street.is_some() => {
                self.write_line(&format!("Uncalled bet ({}) returned to {player}", format_amount(self.ended, *chips)));
            }
            // `true` marks a show, as opposed to a muck.
            GameEventKind::HandShown(..) => self.shown.push((*seat, true)),
            GameEventKind::PotWon { chips, pot, .. } => self.record_win(*seat, player, *chips, *pot),
            _ => {}
        }
    }

    fn begin_street(&mut self, street: Street) {
        self.street = Some(street);
        self.highest_bet = Chips::ZERO;
        let common = match self.ended.hand.common() {
            Some(card) if street == Street::Seventh => format!(" [{card}]"),
            _ => String::new(),
        };
        self.write_line(&format!("*** {} ***{common}", street_heading(street)));
    }

    /// Writes that a player timed out. A timeout at the showdown is kept for later, when the showdown is written.
    fn record_timeout(&mut self, seat: Seat, player: &str, action: Action) {
        if matches!(action, Action::Show | Action::Muck) {
            self.outcomes[seat].timed_out_at_showdown = true;
        } else {
            self.write_line(&timeout_line(player));
        }
    }

    fn record_win(&mut self, seat: Seat, player: &str, chips: Chips, pot: PotPart) {
        self.outcomes[seat].won += chips;
        let pot = match pot {
            PotPart::Only => "pot".to_owned(),
            PotPart::Main => "main pot".to_owned(),
            // A single side pot has no number.
            PotPart::Side(_) if self.ended.hand.awards().len() == 2 => "side pot".to_owned(),
            PotPart::Side(number) => format!("side pot-{number}"),
        };
        // Writing to a string cannot fail.
        let _ = writeln!(self.winnings_text, "{player} collected {} from {pot}", format_amount(self.ended, chips));
    }

    /// Writes a line if the player has started or stopped sitting out. The line appears at the player's turn, because
    /// that is the only point at which a hand records an absence.
    fn write_absence(&mut self, seat: Seat, is_away: bool) {
        // An absent player is reported as sitting out only in a tournament. At a cash table, a player who sits out
        // still finishes the hand, so an absent player may be leaving instead.
        let is_tournament = self.ended.hand.opening().level.is_some();
        if is_tournament && std::mem::replace(&mut self.sitting_out[seat], is_away) != is_away {
            let words = if is_away { "is sitting out" } else { "has returned" };
            self.write_line(&format!("{} {words}", self.names[seat]));
        }
    }

    /// Returns the part of a player's ante that no opponent matched.
    fn unmatched_ante(&self, seat: Seat) -> Chips {
        let before = self.ended.story.iter().take_while(|event| !matches!(event.what, GameEventKind::StreetDealt(_)));
        let returned = before.filter(|event| event.about.as_ref().is_some_and(|about| about.0 == seat));
        returned.map(|event| if let GameEventKind::BetReturned(chips) = event.what { chips } else { Chips::ZERO }).sum()
    }

    /// Writes the cards dealt to a player: the up cards, plus the down cards if the player is the viewer.
    fn write_dealt_cards(&mut self, seat: Seat, player: &str, event: &GameEvent) {
        let is_own = self.ended.own_seat() == Some(seat);
        let cards: Vec<Card> = match &event.what {
            _ if is_own => event.cards(&self.ended.known).into_iter().flatten().collect(),
            // Skip seventh street, because its card counts as a down card even if the player has already shown.
            GameEventKind::CardsDealt(cards) if self.street != Some(Street::Seventh) => {
                cards.iter().filter_map(|dealt| dealt.card).collect()
            }
            _ => Vec::new(),
        };
        if cards.is_empty() {
            return;
        }

        let old = format_cards(&self.seen[seat]);
        let old = if old.is_empty() { old } else { format!("[{old}] ") };
        self.write_line(&format!("Dealt to {player} {old}[{}]", format_cards(&cards)));
        self.seen[seat].extend(cards);
    }

    fn write_action(&mut self, seat: Seat, player: &str, action: Action, [chips, to]: [Chips; 2], all_in: bool) {
        let raised_by = format_amount(self.ended, to.less(self.highest_bet));
        let chips_in = format_amount(self.ended, chips);
        let total = format_amount(self.ended, to);

        let words = match action {
            Action::Fold => {
                self.outcomes[seat].folded_on = self.street;
                "folds".to_owned()
            }
            Action::Check => "checks".to_owned(),
            Action::Call => format!("calls {chips_in}"),
            Action::BringIn => format!("brings in for {total}"),
            Action::Complete | Action::Bet | Action::Raise if self.highest_bet.is_zero() => format!("bets {total}"),
            Action::Complete | Action::Bet | Action::Raise => format!("raises {raised_by} to {total}"),
            Action::Muck => return self.shown.push((seat, false)),
            // The `HandShown` event that follows produces the line.
            Action::Show => return,
        };

        self.highest_bet = self.highest_bet.max(to);
        self.outcomes[seat].has_bet |= !chips.is_zero();
        self.write_line(&format!("{player}: {words}{}", all_in_suffix(all_in)));
    }

    /// Writes the showdown, including hands that were shown before the last cards.
    fn write_showdown(&mut self) {
        if self.shown.is_empty() {
            return;
        }

        self.write_line("*** SHOW DOWN ***");
        for (seat, is_shown) in std::mem::take(&mut self.shown) {
            let hand = &self.ended.hand;
            let player = &self.names[seat];
            if self.outcomes[seat].timed_out_at_showdown {
                self.write_line(&timeout_line(player));
            }

            let line = match hand.shown_low(seat) {
                Some(low) if is_shown => {
                    let cards = visible_player_cards(self.ended, seat).unwrap_or_default();
                    format!("{player}: shows [{}] ({})", format_cards(&cards), format_low(low))
                }
                _ => format!("{player}: mucks hand"),
            };
            self.write_line(&line);
        }
    }
}

const fn street_heading(street: Street) -> &'static str {
    match street {
        Street::Third => "3rd STREET",
        Street::Fourth => "4th STREET",
        Street::Fifth => "5th STREET",
        Street::Sixth => "6th STREET",
        Street::Seventh => "RIVER",
    }
}

fn timeout_line(player: &str) -> String {
    format!("{player} has timed out")
}

const fn all_in_suffix(all_in: bool) -> &'static str {
    if all_in { " and is all-in" } else { "" }
}

/// Returns a player's cards in the order dealt, excluding the common card, or `None` if the viewer may not see them.
fn visible_player_cards(ended: &EndedHand, seat: Seat) -> Option<Vec<Card>> {
    let player = ended.hand.player(seat)?;
    let down: Vec<Card> = player.down().map(|position| ended.known.card(position)).collect::<Option<_>>()?;
    let (first, last) = down.split_at_checked(2)?;
    Some(first.iter().copied().chain(player.board()).chain(last.iter().copied()).collect())
}

/// Writes both header lines. The currency goes at the end, where trackers ignore it.
fn write_header(ended: &EndedHand, seat_count: u8, level: Option<u32>) -> String {
    let opening = ended.hand.opening();
    let stakes = ended.hand.stakes();
    let bets = format!("{}/{}", format_amount(ended, stakes.small_bet()), format_amount(ended, stakes.big_bet()));
    let currency = &opening.currency;
    let table = names::table_name(ended);

    let (game, table) = match level {
        Some(level) => {
            let number = tournament_number(currency);
            // Replace spaces, because trackers read only the first word after the number as the table name.
            let table = table.replace(' ', "_");
            (
                format!("Tournament #{number}, Razz Limit - Level {} ({bets})", roman_numeral(level)),
                format!("{number} {table}"),
            )
        }
        None if currency.is_default() => (format!(" Razz Limit ({bets} USD)"), table),
        None => (format!(" Razz Limit ({bets})"), table),
    };

    format!(
        "PokerStars Hand #{number}: {game} - {time} ET\nTable '{table}' {seat_count}-max{currency}\n",
        number = hand_number(ended.id),
        // The hour has no leading zero.
        time = to_new_york_time(ended.began_at).strftime("%Y/%m/%d %-H:%M:%S"),
        currency = if currency.is_default() { String::new() } else { format!(" (currency {})", currency.as_str()) },
    )
}

/// Derives the number by which trackers group a tournament's hands. Each tournament has its own currency, so all its
/// tables get the same number.
fn tournament_number(currency: &Currency) -> u64 {
    Sha256::digest(currency.as_str()).iter().take(5).fold(0, |number, &byte| number << 8 | u64::from(byte))
}

/// Formats a number as a Roman numeral. Trackers do not recognise D or M, so each hundred is written as C.
fn roman_numeral(number: u32) -> String {
    const NUMERALS: [(u32, &str); 9] =
        [(100, "C"), (90, "XC"), (50, "L"), (40, "XL"), (10, "X"), (9, "IX"), (5, "V"), (4, "IV"), (1, "I")];
    let mut text = String::new();
    let mut rest = number;
    for (value, numeral) in NUMERALS {
        text.extend((0..rest / value).map(|_| numeral));
        rest %= value;
    }
    text
}

/// Writes the summary section: the pot, the rake and each player's outcome.
fn write_summary(ended: &EndedHand, names: &PerSeat<String>, outcomes: &PerSeat<PlayerOutcome>) -> String {
    let hand = &ended.hand;
    let pot = format_amount(ended, hand.total_pot());
    let rake = format_amount(ended, hand.rake_taken());
    let mut text = format!("*** SUMMARY ***\nTotal pot {pot}{} | Rake {rake}\n", format_pots(ended));
    // Writing to a string cannot fail.
    if let Some(card) = hand.common() {
        let _ = writeln!(text, "Board [{card}]");
    }
    for (seat, _) in ended.players() {
        let _ = writeln!(text, "Seat {seat}: {} {}", names[seat], describe_outcome(ended, seat, &outcomes[seat]));
    }
    text
}

/// Lists the amount of each pot after the rake, if there are several pots. These amounts plus the rake equal the total
/// pot.
fn format_pots(ended: &EndedHand) -> String {
    let [sides @ .., main] = ended.hand.awards() else { return String::new() };
    if sides.is_empty() {
        return String::new();
    }
    let net = |award: &Award| format_amount(ended, award.amount - award.rake);
    let side_pots = sides.iter().rev().map(|award| {
        let suffix = if sides.len() == 1 { String::new() } else { format!("-{}", award.pot) };
        format!(" Side pot{suffix} {}.", net(award))
    });
    format!(" Main pot {}.{}", net(main), side_pots.collect::<String>())
}

fn describe_outcome(ended: &EndedHand, seat: Seat, outcome: &PlayerOutcome) -> String {
    if let Some(street) = outcome.folded_on {
        let street_name = match street {
            Street::Third => "3rd Street",
            Street::Fourth => "4th Street",
            Street::Fifth => "5th Street",
            Street::Sixth => "6th Street",
            Street::Seventh => "River",
        };
        let did_not_bet = if street == Street::Third && !outcome.has_bet { " (didn't bet)" } else { "" };
        return format!("folded on the {street_name}{did_not_bet}");
    }

    let showing = ended.hand.player(seat).map(Player::showing);
    let cards = visible_player_cards(ended, seat).map(|cards| format_cards(&cards));
    let won = format_amount(ended, outcome.won);
    match (showing, cards, ended.hand.shown_low(seat)) {
        // A side pot can be won without showing, and trackers read that win only from this line.
        (Some(ShowdownStatus::Mucked), ..) if outcome.won > Chips::ZERO => format!("collected ({won})"),
        (Some(ShowdownStatus::Shown), Some(cards), Some(low)) if outcome.won > Chips::ZERO => {
            format!("showed [{cards}] and won ({won}) with {}", format_low(low))
        }
        (Some(ShowdownStatus::Shown), Some(cards), Some(low)) => {
            format!("showed [{cards}] and lost with {}", format_low(low))
        }
        (Some(ShowdownStatus::Mucked), Some(cards), _) => format!("mucked [{cards}]"),
        (Some(ShowdownStatus::Mucked), None, _) => "mucked".to_owned(),
        _ => format!("collected ({won})"),
    }
}

#[cfg(test)]
mod tests {

    #[test]
    fn levels_are_written_as_roman_numerals() {
        assert_eq!(
            [1, 4, 9, 14, 38, 49, 199].map(super::roman_numeral),
            ["I", "IV", "IX", "XIV", "XXXVIII", "XLIX", "CXCIX"]
        );
    }
}
