//! `razz-dealer show`: prints a hand street by street.

use std::collections::BTreeMap;
use std::fmt::Write as _;

use uuid::Uuid;

use super::opening::{OpeningArgs, open_deck};
use super::source::{HandSource, SourceArgs, warn_if_not_dealt_in};
use crate::cli::args::database::Mode;
use crate::cli::args::parse_player;
use crate::cli::audit::pots::Pots;
use crate::cli::exit::CLEAN;
use crate::engine::{PlayerId, Seat, Street};
use crate::history::PlayerLabel;
use crate::lists::records;
use crate::pb;
use crate::pb::{Coded, GameEventType as Type};
use crate::text::{display_width, escape_for_terminal, isolate_rtl, pad};

/// Options of `show`.
#[derive(Clone, Debug, clap::Args)]
#[command(after_help = "\
Without --as-player or --open, only public cards are shown. Cards that the viewer may not see appear as ??.
Auditors, operators and users of --database also see who requested each action, unless they add --as-player.

Exit codes: 0 the hand is shown, 2 wrong usage or no such hand, 3 the service or the database is unavailable.")]
pub struct ShowArgs {
    /// The ID of the hand.
    #[arg(value_name = "HAND_ID", value_parser = crate::cli::args::parse_hand)]
    pub hand: Uuid,
    #[command(flatten)]
    source: SourceArgs,
    /// Show the hand as this player may see it.
    #[arg(long, value_name = "PLAYER_ID", value_parser = parse_player, conflicts_with = "open")]
    pub as_player: Option<PlayerId>,
    /// Options for opening the deck, which shows all cards to an auditor.
    #[command(flatten)]
    pub opening: OpeningArgs,
}

/// Prints the hand.
///
/// # Errors
/// If there is no such hand, its deck cannot be opened, or the service or the database is unavailable.
pub async fn run(args: &ShowArgs) -> anyhow::Result<u8> {
    let source = args.source.open(args.opening.database_mode(Mode::Read)).await?;
    let text = Box::pin(render_requested_hand(args, &source)).await;
    source.close().await;
    say!("{}", text?);
    Ok(CLEAN)
}

async fn render_requested_hand(args: &ShowArgs, source: &HandSource) -> anyhow::Result<String> {
    // Fetch the history before opening the deck, because an opening is recorded permanently even if a later call fails.
    let mut history = fetch_history(args, source).await?;
    if let (Some(hand), Some(player)) = (&history.hand, &args.as_player) {
        warn_if_not_dealt_in(hand, player.as_str());
    }
    let settings = fetch_tournament_settings(&history, source).await.unwrap_or_default();
    let Some(options) = args.opening.build_open_deck_options(source).await? else {
        return Ok(render_hand(&history, &settings));
    };
    let opened = open_deck(source, args.hand, options).await?;
    if history.hand.as_ref().is_none_or(|hand| hand.end_time.is_none()) {
        // The hand ended between the two calls, so fetch its complete history.
        history = fetch_history(args, source).await?;
    }
    Ok(render_opened_hand(history.events, &opened, &settings))
}

/// Fetches the table's settings for a tournament hand. Returns `None` on error, so that the hand is still shown.
async fn fetch_tournament_settings(
    history: &pb::GetHandHistoryResponse,
    source: &HandSource,
) -> Option<pb::TableSettings> {
    let table_id = history.hand.as_ref().filter(|hand| hand.tournament_level > 0)?.table_id.clone();
    source.call(pb::GetTableRequest { table_id, as_player: String::new() }).await.ok()?.table?.settings
}

async fn fetch_history(args: &ShowArgs, source: &HandSource) -> anyhow::Result<pb::GetHandHistoryResponse> {
    let as_player = args.as_player.as_ref().map_or_default(ToString::to_string);
    source.call(pb::GetHandHistoryRequest { hand_id: args.hand.to_string(), as_player }).await
}

/// The maximum length of a player ID that fits the columns. If any player without a display name has a longer ID, all
/// such players are labelled by seat number.
const MAX_ID_LEN: usize = 16;

/// Renders a hand event by event, tracking the players' stacks and cards and the pot.
struct HandRenderer<'a> {
    hand: &'a pb::Hand,
    names: BTreeMap<i32, String>,
    width: usize,
    stacks: BTreeMap<i32, i64>,
    cards: BTreeMap<i32, Vec<String>>,
    folded: Vec<i32>,
    common: String,
    pot: i64,
    /// The start time of the hand, in Unix seconds.
    began: i64,
    text: String,
}

/// Renders the whole hand, without a trailing newline.
fn render_hand(history: &pb::GetHandHistoryResponse, settings: &pb::TableSettings) -> String {
    render(&history.hand.clone().unwrap_or_default(), &history.events, None, settings)
}

/// Renders a hand whose deck was opened: all cards are visible, and are listed again at the end.
fn render_opened_hand(
    mut events: Vec<pb::GameEvent>,
    opened: &pb::OpenDeckResponse,
    settings: &pb::TableSettings,
) -> String {
    let hand = opened.hand.clone().unwrap_or_default();
    for player in &hand.players {
        // The events and the opened hand both list a player's cards in the order of dealing.
        let deals = events.iter_mut().filter(|event| event.r#type() == Type::CardsDealt && event.seat == player.seat);
        for (shown, card) in deals.flat_map(|event| &mut event.cards).zip(&player.cards) {
            shown.clone_from(card);
        }
    }
    render(&hand, &events, Some(opened), settings)
}

/// Formats a player's cards in three groups: the first two down cards, the up cards, and the last down card.
fn format_card_groups(cards: &[String]) -> String {
    let (down, rest) = cards.split_at(cards.len().min(2));
    let (up, last) = rest.split_at(rest.len().min(4));
    [down, up, last].map(|group| group.join(" ")).join("  ").trim_end().to_owned()
}

/// Returns the label by which each player appears in the play-by-play lines, keyed by seat. A label may omit the
/// player's ID, which the header shows in full.
fn player_labels(hand: &pb::Hand) -> BTreeMap<i32, String> {
    let players = hand.players.iter().map(PlayerLabel::from);
    let is_short = players.clone().all(|player| player.name().is_some() || player.id.len() <= MAX_ID_LEN);
    let name = |player: &pb::HandPlayer| {
        let named = PlayerLabel::from(player);
        match named.name() {
            None if is_short => player.player_id.clone(),
            None => format!("Seat {}", player.seat),
            // Add the ID if the name is ambiguous or could be mistaken for a seat label.
            Some(name) if name.starts_with("Seat") || named.unambiguous_name(players.clone()) != name => {
                named.terminal_label()
            }
            Some(name) => isolate_rtl(name).into_owned(),
        }
    };
    hand.players.iter().map(|player| (player.seat, name(player))).collect()
}

fn render(
    hand: &pb::Hand,
    events: &[pb::GameEvent],
    opened: Option<&pb::OpenDeckResponse>,
    settings: &pb::TableSettings,
) -> String {
    let names = player_labels(hand);
    let mut renderer = HandRenderer {
        width: names.values().map(|name| display_width(name)).max().unwrap_or_default(),
        names,
        stacks: hand.players.iter().map(|player| (player.seat, player.starting_stack)).collect(),
        cards: BTreeMap::new(),
        folded: Vec::new(),
        common: String::new(),
        pot: 0,
        began: hand.start_time.map_or(0, |time| time.seconds),
        text: String::new(),
        hand,
    };

    renderer.write_header(settings);
    let mut events = events.iter().peekable();
    while let Some(event) = events.next() {
        renderer.write_event(event);
        // Show the players' cards once all cards of the street have been dealt.
        let deals = |event: &pb::GameEvent| event.r#type() == Type::CardsDealt;
        if deals(event) && !events.peek().is_some_and(|next| deals(next)) {
            renderer.write_boards();
        }
    }

    renderer.write_result();
    if let Some(opened) = opened {
        if hand.has_cards() {
            renderer.write_all_cards();
        }
        renderer.write_deck(opened);
    }
    renderer.text.trim_end().to_owned()
}

impl HandRenderer<'_> {
    fn write_line(&mut self, line: &str) {
        self.text.push_str(escape_for_terminal(line).trim_end());
        self.text.push('\n');
    }

    /// Writes a blank line, unless the text already ends with one.
    fn write_blank_line(&mut self) {
        if !self.text.ends_with("\n\n") {
            self.text.push('\n');
        }
    }

    fn write_header(&mut self, settings: &pb::TableSettings) {
        let hand = self.hand;
        let stakes = hand.stakes.unwrap_or_default();
        let (small, big) = (stakes.small_bet, stakes.small_bet * 2);
        self.write_line(&format!("Hand {} of table {}", hand.hand_number, hand.table_id));
        let began = hand.start_time.map_or_default(|time| time.to_string());
        let ante = stakes.ante.unwrap_or_default();
        self.write_line(&format!("Razz {small}/{big}, ante {ante}, bring-in {}. {began}", stakes.bring_in));
        match (hand.currency.as_str(), hand.tournament_level) {
            ("", _) => {}
            (currency, 0) => self.write_line(&format!("Currency: {currency}")),
            (currency, _) => {
                self.write_line(&format!("Currency: {currency}. Tournament {}", hand.describe_level(settings)));
            }
        }

        self.write_blank_line();
        for player in &hand.players {
            let name = PlayerLabel::from(player).terminal_label();
            self.write_line(&format!("  Seat {}: {name} with {}", player.seat, player.starting_stack));
        }
        self.write_blank_line();
    }

    fn write_event(&mut self, event: &pb::GameEvent) {
        // Track the cards and chips. An arm returns early if its event gets no timed line.
        match event.r#type() {
            // Skip this event unless it says who started the hand, because the header already shows everything else.
            Type::HandStarted if event.actor.is_none() => return,
            Type::StreetDealt => {
                let words = Street::of_code(event.street).map_or_default(Street::words);
                let line = format!("{} (pot {})", words.to_uppercase(), self.pot);
                self.write_blank_line();
                return self.write_line(&line);
            }
            // A card without a seat is the common card.
            Type::CardsDealt if event.seat == 0 => {
                self.common = event.cards.concat();
                return;
            }
            Type::CardsDealt => {
                self.cards.entry(event.seat).or_default().extend(event.cards.iter().cloned());
                return;
            }
            // The header already shows the ante, so only an all-in ante gets a line.
            Type::AntePaid if !event.all_in => return self.move_chips_to_pot(event.seat, event.chips),
            Type::AntePaid | Type::Acted => self.move_chips_to_pot(event.seat, event.chips),
            Type::BetReturned => self.move_chips_to_pot(event.seat, -event.chips),
            _ => {}
        }

        if event.action() == pb::ActionType::Fold {
            self.folded.push(event.seat);
        }

        let name = self.names.get(&event.seat);
        let text = match (event.text.strip_prefix(&format!("Seat {}", event.seat)), name) {
            (Some(action), Some(name)) => format!("{name}{action}"),
            _ => event.text.clone(),
        };
        let seconds = event.time.map_or(0, |time| time.seconds - self.began);
        let by = records::describe_event_actors(event).map_or_default(|actors| format!("  [by {actors}]"));
        self.write_line(&format!("  {:>3}:{:02}  {text}{by}", seconds / 60, seconds % 60));
    }

    fn padded_name(&self, seat: i32) -> String {
        pad(self.names.get(&seat).map_or("", String::as_str), self.width)
    }

    fn move_chips_to_pot(&mut self, seat: i32, chips: i64) {
        *self.stacks.entry(seat).or_default() -= chips;
        self.pot += chips;
    }

    /// Writes the cards and remaining stack of each player who has not folded.
    fn write_boards(&mut self) {
        for player in &self.hand.players {
            let seat = player.seat;
            if self.folded.contains(&seat) {
                continue;
            }
            let Some(cards) = self.cards.get(&seat) else { continue };
            let cards = format_card_groups(cards);
            let stack = self.stacks.get(&seat).copied().unwrap_or_default();
            let behind = if stack == 0 { "all-in".to_owned() } else { format!("{stack} behind") };
            self.write_line(&format!("  {}  {cards:<23} {behind}", self.padded_name(seat)));
        }
        if !self.common.is_empty() {
            let common = format!("  The common card is everybody's seventh card: {}", self.common);
            self.write_line(&common);
        }
        self.write_blank_line();
    }

    /// Writes the cards of all players, including those who folded.
    fn write_all_cards(&mut self) {
        self.write_blank_line();
        self.write_line("ALL CARDS");
        let name = |player: &pb::HandPlayer| PlayerLabel::from(player).terminal_label();
        let width = self.hand.players.iter().map(|player| display_width(&name(player))).max().unwrap_or_default();
        for player in &self.hand.players {
            let seat = player.seat;
            let name = pad(&name(player), width);
            let cards = self.cards.get(&seat).map_or_default(|cards| format_card_groups(cards));
            let folded = if self.folded.contains(&seat) { "folded" } else { "" };
            self.write_line(&format!("  Seat {seat}: {name}  {cards:<23} {folded}"));
        }
        if !self.common.is_empty() {
            self.write_line(&format!("  Common card: {}", self.common));
        }
    }

    /// Writes the whole deck. If the deck was cut, also writes the position from which each card was dealt.
    fn write_deck(&mut self, opened: &pb::OpenDeckResponse) {
        self.write_blank_line();
        let Some(dealt) = opened.card_positions_by_player() else {
            self.write_line("THE DECK, FROM THE TOP");
            for row in opened.deck.chunks(13) {
                self.write_line(&format!("  {}", row.join(" ")));
            }
            return;
        };

        let placed = |(position, card): (i32, &String)| format!("{position:>2}={card}");
        self.write_line("THE POSITIONS THAT THE CUT GAVE");
        for (player, positions) in dealt {
            let cards: Vec<String> = positions.into_iter().zip(&player.cards).map(placed).collect();
            self.write_line(&format!("  Seat {}: {}", player.seat, format_card_groups(&cards)));
        }

        self.write_blank_line();
        self.write_line("THE DECK, BY POSITION");
        for row in (0..).zip(&opened.deck).map(placed).collect::<Vec<_>>().chunks(13) {
            self.write_line(&format!("  {}", row.join(" ")));
        }
    }

    fn write_pots(&mut self) {
        self.write_blank_line();
        self.write_line("POTS");
        let name = |seat: Seat| self.names.get(&seat.number().into()).cloned().unwrap_or_default();
        let lines = Pots::from_proto(self.hand).map(|pots| pots.describe(name));
        for line in lines.unwrap_or_else(|| vec!["The service has sent invalid pots.".to_owned()]) {
            self.write_line(&format!("  {line}"));
        }
    }

    fn write_result(&mut self) {
        let hand = self.hand;
        let end = match hand.status() {
            pb::HandStatus::Settled => "RESULT",
            pb::HandStatus::Voided => "VOIDED: all chips were returned",
            pb::HandStatus::PlayedOut => "RESULT (not settled yet)",
            pb::HandStatus::Playing | pb::HandStatus::Unspecified => "STILL IN PROGRESS",
        };

        let is_paid_out = matches!(hand.status(), pb::HandStatus::Settled | pb::HandStatus::PlayedOut);
        if is_paid_out && !hand.pots.is_empty() {
            self.write_pots();
        }

        self.write_blank_line();
        self.write_line(end);
        if let Some(turn) = &hand.turn {
            let player = hand.players.iter().find(|player| player.seat == turn.seat);
            let name =
                player.map_or_else(|| turn.player_id.clone(), |player| PlayerLabel::from(player).terminal_label());
            self.write_line(&format!("  It is {name}'s turn."));
        }
        for player in hand.players.iter().filter(|player| hand.awaits_cut_of(player.seat)) {
            self.write_line(&format!("  It waits for {}'s cut.", PlayerLabel::from(player).terminal_label()));
        }
        if hand.status() == pb::HandStatus::Voided && !hand.has_cards() {
            self.write_line("  It was waiting for the players' cuts, so no card was dealt.");
        }

        if !is_paid_out {
            return;
        }
        for player in &hand.players {
            let name = self.padded_name(player.seat);
            let gain = player.won - player.paid_in;
            let mut line = format!("  {name}  paid {:>6}  won {:>6}  {gain:>+7}", player.paid_in, player.won);
            if !player.best_hand.is_empty() {
                let _ = write!(line, "  {}", player.best_hand);
            }
            self.write_line(&line);
        }

        if hand.rake > 0 {
            self.write_line(&format!("  The house took a rake of {} from the pot of {}.", hand.rake, hand.total_pot));
        }
    }
}
