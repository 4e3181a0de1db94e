//! Runs a script against a table, and checks the invariants after every event.

use std::collections::BTreeSet;
use std::fmt::{Debug, Display};

use razz_dealer::internal::engine::{
    Action, Chips, Command, DecideError, DeckOrigin, Event, Hand, Micros, PlayerId, Preset, RecordedDeck, Seat,
    Settings, Stakes, Table, TableCommand, TableEvent, View, Viewer,
};

use super::deck_builder::DeckBuilder;
use super::request::{self, ParseError, Request, default_player};
use super::settings::{parse_preset, parse_settings};
use super::words::{Words, parse_card};
use super::{expect, refusal, rules};

/// The time at which every script starts.
pub const START: Micros = Micros(1_750_000_000_000_000);

/// A rule value that overrides every preset in one run of a script. The special field `shares` selects the preset that
/// supplies omitted stakes.
#[derive(Clone)]
pub struct RuleOverride {
    pub field: String,
    pub value: String,
}

/// The events caused by an accepted request.
pub enum NewEvents {
    Hand(Vec<Event>),
    /// The table event, or `None` if the request changed nothing.
    Table(Option<Box<TableEvent>>),
}

impl NewEvents {
    pub fn hand_events(&self) -> &[Event] {
        if let NewEvents::Hand(events) = self { events } else { &[] }
    }

    /// Checks that the request caused no event.
    pub fn check_empty(&self) -> Result<(), String> {
        match self {
            NewEvents::Table(None) => Ok(()),
            NewEvents::Hand(events) if events.is_empty() => Ok(()),
            NewEvents::Hand(events) => Err(format!("there are events: {events:?}")),
            NewEvents::Table(Some(event)) => Err(format!("there is an event: {event:?}")),
        }
    }
}

/// A table and the state of the script that runs against it.
pub struct Runner {
    pub(super) table: Table,
    now: Micros,
    deck_builder: DeckBuilder,
    preset: Preset,
    flip: Option<RuleOverride>,
    /// The events of the latest accepted request.
    pub(super) latest: NewEvents,
    /// The number of awards that the script has checked in this hand.
    pub(super) awards_checked: usize,
    /// The message of the latest rejection.
    pub(super) last_error: String,
    /// The names of the expected rejections that occurred.
    pub(super) refusals: BTreeSet<&'static str>,
    /// The chips brought to the table, minus those taken away.
    pub(super) brought: Chips,
    /// The uncollected rake from settled hands.
    pub(super) raked: Chips,
    pub(super) still_open: bool,
}

impl Runner {
    pub fn new(flip: Option<RuleOverride>) -> Runner {
        let chips = |units| Chips::new(units).expect("a small amount");
        let stakes = Stakes::new(chips(1), chips(2), chips(10)).expect("valid stakes");
        // Delay settlement by an hour, so that a hand stays open until the script settles it.
        let settings = Settings { settle_after_ms: 3_600_000, ..Settings::new(stakes, Preset::Pokerstars.rules()) };
        Runner {
            table: Table::new(settings, START),
            now: START,
            deck_builder: DeckBuilder::new(),
            preset: Preset::Pokerstars,
            flip,
            latest: NewEvents::Table(None),
            awards_checked: 0,
            last_error: String::new(),
            refusals: BTreeSet::new(),
            brought: Chips::ZERO,
            raked: Chips::ZERO,
            still_open: false,
        }
    }

    pub const fn table(&self) -> &Table {
        &self.table
    }

    pub const fn hand(&self) -> &Hand {
        self.table.hand()
    }

    pub const fn cards_dealt(&self) -> usize {
        self.deck_builder.cards_dealt()
    }

    /// Returns the chips in front of each player.
    pub fn stacks(&self) -> Vec<(Seat, Chips)> {
        self.table.occupants().map(|(seat, _)| (seat, self.table.chips_in_front(seat))).collect()
    }

    /// Returns the preset that supplies omitted stakes.
    pub fn stakes_preset(&self) -> Preset {
        let flipped = self.flip.as_ref().filter(|flip| flip.field == "shares");
        flipped.and_then(|flip| Preset::named(&flip.value)).unwrap_or(self.preset)
    }

    /// Returns the player in `seat`, or the seat's default player if it is empty.
    pub fn player_at(&self, seat: Seat) -> PlayerId {
        let occupant = self.table.occupants().find(|(other, _)| *other == seat);
        occupant.map_or_else(|| default_player(seat), |(_, occupant)| occupant.player.clone())
    }

    /// Returns the hand as `viewer` sees it.
    pub fn view(&self, viewer: &Viewer) -> View {
        View::of(self.hand(), viewer, Some(&self.deck_builder.deck()))
    }

    /// Runs one statement.
    pub fn run(&mut self, statement: &str) -> Result<(), String> {
        if let Some(rest) = statement.strip_prefix("under ") {
            let (value, rest) = rest.split_once(": ").ok_or("a colon is missing after the value")?;
            let flip = self.flip.as_ref().ok_or("`under` needs a `flip` line at the top")?;
            return if flip.value == value { self.run(rest) } else { Ok(()) };
        }
        if let Some(rest) = statement.strip_prefix("refused ") {
            return self.expect_rejection(rest);
        }
        if let Some(rest) = statement.strip_prefix("create ") {
            return self.recreate_table(rest);
        }

        match request::parse(self, statement) {
            Ok(requests) => {
                requests.iter().try_for_each(|request| self.execute(request))?;
                self.update_after_request(statement)
            }
            Err(ParseError::Invalid(_, words) | ParseError::Syntax(words)) => Err(words),
            Err(ParseError::NotARequest) => self.run_non_request(statement),
        }
    }

    /// Replaces the table with a new one, for a setting that cannot be changed after creation.
    fn recreate_table(&mut self, setting: &str) -> Result<(), String> {
        if self.table.occupants().next().is_some() || self.table.next_number() > 1 {
            return Err("`create` must come before the first player".to_owned());
        }

        let settings = match parse_settings(self, setting) {
            Ok(Some(settings)) => settings,
            Err(ParseError::Invalid(_, words) | ParseError::Syntax(words)) => return Err(words),
            Ok(None) | Err(ParseError::NotARequest) => return Err(format!("`{setting}` is no setting")),
        };
        self.table = Table::new(settings, self.now);
        Ok(())
    }

    fn run_non_request(&mut self, statement: &str) -> Result<(), String> {
        let mut words = Words::new(statement);
        match words.next().unwrap_or_default() {
            "cards" => {
                let seat = words.seat()?;
                self.deck_builder.set_cards(seat, words.cards()?)
            }
            "common" => self.deck_builder.set_common_card(parse_card(words.next().unwrap_or_default())?),
            "check-down" => self.check_down(),
            "wait" => {
                self.now.0 += i64::try_from(words.number()?).map_err(|_| "a day or two will do")? * 1_000_000;
                words.expect_end()
            }
            "still-open" => {
                self.still_open = true;
                Ok(())
            }
            _ => expect::check_statement(self, statement),
        }
    }

    /// Updates the script's state after an accepted request.
    fn update_after_request(&mut self, statement: &str) -> Result<(), String> {
        let mut words = Words::new(statement);
        match words.next() {
            Some("rules") => {
                self.preset = parse_preset(&mut words)?;
                self.reapply_flip()
            }
            Some("seat") => match statement.split_once(" cards ") {
                Some((_, cards)) => self.deck_builder.set_cards(words.seat()?, Words::new(cards).cards()?),
                None => Ok(()),
            },
            _ => Ok(()),
        }
    }

    /// Reapplies the flipped rule after a preset has overwritten it.
    fn reapply_flip(&mut self) -> Result<(), String> {
        let Some(flip) = self.flip.clone().filter(|flip| flip.field != "shares") else { return Ok(()) };
        let mut settings = self.table.state().settings.clone();
        rules::set_field(&mut settings.hand.rules, &flip.field, &flip.value)?;
        self.execute(&Request::Table(TableCommand::ChangeSettings(settings)))
    }

    /// Makes each player check, for as long as checking is legal.
    fn check_down(&mut self) -> Result<(), String> {
        let mut checks = 0;
        while let (Some(seat), Some(_)) = (self.hand().waits_for(), self.hand().legal().offer(Action::Check)) {
            self.execute(&Request::Act { seat, action: Action::Check, to: None, all_in: false })?;
            checks += 1;
        }
        if checks > 0 { Ok(()) } else { Err(format!("nobody may check; legal: {}", self.hand().legal())) }
    }

    /// Checks that a request is rejected with the expected error. `text` has the form `STATEMENT -> Variant { data }`.
    fn expect_rejection(&mut self, text: &str) -> Result<(), String> {
        let (statement, expected) = text.rsplit_once(" -> ").ok_or("`->` and the refusal are missing")?;
        let found = match request::parse(self, statement) {
            Ok(requests) => {
                let [request] = requests.as_slice() else { return Err("one order is expected".to_owned()) };
                match self.decide_request(request, &self.deck_builder) {
                    Err(DecideError::Rejected(rejection)) => {
                        self.last_error = rejection.to_string();
                        self.refusals.insert(refusal::name(&rejection));
                        refusal::format_for_script(&rejection)
                    }
                    Err(DecideError::Broken(broken)) => return Err(broken.to_string()),
                    Ok(_) => return Err(format!("`{statement}` is accepted; it should be refused: {expected}")),
                }
            }
            Err(ParseError::Invalid(error, words)) => {
                self.last_error = words;
                error
            }
            Err(ParseError::Syntax(problem)) => return Err(problem),
            Err(ParseError::NotARequest) => return Err(format!("`{statement}` asks nothing of the table")),
        };

        if found == expected { Ok(()) } else { Err(format!("refused as {found}; the script says {expected}")) }
    }

    fn decide_request(&self, request: &Request, builder: &DeckBuilder) -> Result<NewEvents, DecideError> {
        let deck = builder.deck();
        let latest = self.hand().number();
        let play = |command| self.table.play(&deck, latest, &command);

        let events = match request {
            Request::Table(command) => {
                return Ok(NewEvents::Table(self.table.decide(command, self.now)?.map(Box::new)));
            }
            Request::Deal { hand } => {
                let bond = RecordedDeck { origin: DeckOrigin::Scripted, root: [0; 32] };
                self.table.deal_at(self.now, hand.unwrap_or_else(|| self.table.next_number()), &deck, bond)
            }
            Request::Act { seat, action, to, .. } => play(Command::Act { seat: *seat, action: *action, to: *to }),
            Request::TimeOut { .. } => play(Command::TimeOut),
            Request::Cut(command) => play(command.clone()),
            Request::End { hand, command } => self.table.end(hand.unwrap_or(latest), command),
        };
        events.map(NewEvents::Hand)
    }

    /// Executes a request that must be accepted.
    fn execute(&mut self, request: &Request) -> Result<(), String> {
        let deals = matches!(request, Request::Deal { .. });
        if deals {
            self.verify_awards_checked()?;
            self.awards_checked = 0;
        }

        let before = if deals { self.deck_builder.for_next_hand() } else { self.deck_builder.clone() };
        let waits_for = self.hand().waits_for();
        let decide = |builder: &DeckBuilder| {
            self.decide_request(request, builder).map_err(|refused| format!("refused: {refused}"))
        };

        // Decide twice: first to learn which positions are dealt, then with the script's cards in those positions.
        let mut builder = before.clone();
        builder.place_cards(decide(&before)?.hand_events())?;
        let new_events = decide(&builder)?;
        let mut again = before;
        again.place_cards(new_events.hand_events())?;
        if again.deck() != builder.deck() {
            return Err("R3: who is dealt which position hangs on the cards".to_owned());
        }

        self.deck_builder = builder;
        self.apply(&new_events)?;
        self.latest = new_events;
        self.check_request_effect(request, waits_for)
    }

    fn apply(&mut self, new_events: &NewEvents) -> Result<(), String> {
        let problem = |event: &dyn Debug, problem: &dyn Display| format!("after {event:?}: {problem}");
        if let NewEvents::Table(Some(event)) = new_events {
            self.table.apply(event, self.now).map_err(|error| problem(event, &error))?;
            match &**event {
                TableEvent::SeatTaken { chips, .. } | TableEvent::ChipsAdded { chips, .. } => self.brought += *chips,
                TableEvent::SeatLeft { chips, .. } => self.brought -= *chips,
                TableEvent::RakeCollected { chips } => {
                    self.brought -= *chips;
                    self.raked -= *chips;
                }
                _ => {}
            }
            self.check_chips_conserved().map_err(|error| problem(event, &error))?;
        }

        for event in new_events.hand_events() {
            let before = *self.table.chips();
            self.table.apply_to_hand(event).map_err(|error| problem(event, &error))?;
            if let Event::HandSettled { rake, .. } = event {
                self.raked += *rake;
            }
            self.check_chips_move_only_at_end(&before).map_err(|error| problem(event, &error))?;
            self.check_chips_conserved().map_err(|error| problem(event, &error))?;
        }
        Ok(())
    }

    /// Verifies that the script has checked either all awards of the hand or none.
    fn verify_awards_checked(&self) -> Result<(), String> {
        let named = self.awards_checked;
        let all = self.hand().awards().len();
        if named == 0 || named == all { Ok(()) } else { Err(format!("{named} of {all} awards are named")) }
    }

    /// Checks the conditions that must hold at the end of a script.
    pub fn check_final_state(&self) -> Result<(), String> {
        self.verify_awards_checked()?;
        if self.hand().is_open() != self.still_open {
            let is = if self.hand().is_open() { "is" } else { "is not" };
            return Err(format!("the script ends, and hand {} {is} open", self.hand().number()));
        }
        Ok(())
    }
}
