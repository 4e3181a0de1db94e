//! Runs a script against a table, and checks the invariants after every event.

use std::collections::BTreeSet;
use std::fmt::{Debug, Display};

use razz_dealer::engine::{
    Action, Chips, Command, DeckBond, DeckOrigin, Event, Hand, Micros, PlayerId, Preset, Refused, Seat, Settings,
    Stakes, Table, TableCommand, TableEvent, View, Viewer,
};

use super::order::{self, NoOrder, Order, usual_player};
use super::settings::{preset, settings};
use super::stock::Stock;
use super::words::{Words, card};
use super::{expect, refusal, rules};

/// The time at which every script starts.
pub const START: Micros = Micros(1_750_000_000_000_000);

/// A rule value that overrides every preset in one run of a script. The special field `shares` selects the preset that
/// supplies omitted stakes.
#[derive(Clone)]
pub struct Flip {
    pub field: String,
    pub value: String,
}

/// The events caused by an accepted request.
pub enum Fresh {
    Hand(Vec<Event>),
    /// The table event, or `None` if the request changed nothing.
    Table(Option<Box<TableEvent>>),
}

impl Fresh {
    pub fn of_hand(&self) -> &[Event] {
        if let Fresh::Hand(events) = self { events } else { &[] }
    }

    /// Checks that the request caused no event.
    pub fn none(&self) -> Result<(), String> {
        match self {
            Fresh::Table(None) => Ok(()),
            Fresh::Hand(events) if events.is_empty() => Ok(()),
            Fresh::Hand(events) => Err(format!("there are events: {events:?}")),
            Fresh::Table(Some(event)) => Err(format!("there is an event: {event:?}")),
        }
    }
}

/// A table and the state of the script that runs against it.
pub struct Runner {
    pub(super) table: Table,
    now: Micros,
    stock: Stock,
    preset: Preset,
    flip: Option<Flip>,
    /// The events of the latest accepted request.
    pub(super) fresh: Fresh,
    /// The number of awards that the script has checked in this hand.
    pub(super) awards_named: usize,
    /// The message of the latest rejection.
    pub(super) said: String,
    /// The names of the expected rejections that occurred.
    pub(super) refusals: BTreeSet<&'static str>,
    /// The chips brought to the table, minus those taken away.
    pub(super) brought: Chips,
    /// The uncollected rake from settled hands.
    pub(super) raked: Chips,
    pub(super) still_open: bool,
}

impl Runner {
    pub fn new(flip: Option<Flip>) -> Runner {
        let chips = |units| Chips::new(units).expect("a small amount");
        let stakes = Stakes::new(chips(1), chips(2), chips(10)).expect("valid stakes");
        // Delay settlement by an hour, so that a hand stays open until the script settles it.
        let settings = Settings { settle_after_ms: 3_600_000, ..Settings::new(stakes, Preset::Pokerstars.rules()) };
        Runner {
            table: Table::new(settings, START),
            now: START,
            stock: Stock::new(),
            preset: Preset::Pokerstars,
            flip,
            fresh: Fresh::Table(None),
            awards_named: 0,
            said: String::new(),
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

    pub const fn dealt(&self) -> usize {
        self.stock.dealt()
    }

    /// Returns the chips in front of each player.
    pub fn stacks(&self) -> Vec<(Seat, Chips)> {
        self.table.occupants().map(|(seat, _)| (seat, self.table.chips_in_front(seat))).collect()
    }

    /// Returns the preset that supplies omitted stakes.
    pub fn shares(&self) -> Preset {
        let flipped = self.flip.as_ref().filter(|flip| flip.field == "shares");
        flipped.and_then(|flip| Preset::named(&flip.value)).unwrap_or(self.preset)
    }

    /// Returns the player in `seat`, or the seat's default player if it is empty.
    pub fn player_at(&self, seat: Seat) -> PlayerId {
        let occupant = self.table.occupants().find(|(other, _)| *other == seat);
        occupant.map_or_else(|| usual_player(seat), |(_, occupant)| occupant.player.clone())
    }

    /// Returns the hand as `viewer` sees it.
    pub fn view(&self, viewer: &Viewer) -> View {
        View::of(self.hand(), viewer, Some(&self.stock.deck()))
    }

    /// Runs one statement.
    pub fn run(&mut self, statement: &str) -> Result<(), String> {
        if let Some(rest) = statement.strip_prefix("under ") {
            let (value, rest) = rest.split_once(": ").ok_or("a colon is missing after the value")?;
            let flip = self.flip.as_ref().ok_or("`under` needs a `flip` line at the top")?;
            return if flip.value == value { self.run(rest) } else { Ok(()) };
        }
        if let Some(rest) = statement.strip_prefix("refused ") {
            return self.refused(rest);
        }
        if let Some(rest) = statement.strip_prefix("create ") {
            return self.create(rest);
        }
        match order::parse(self, statement) {
            Ok(orders) => {
                orders.iter().try_for_each(|order| self.follow(order))?;
                self.after(statement)
            }
            Err(NoOrder::Invalid(_, words) | NoOrder::Unreadable(words)) => Err(words),
            Err(NoOrder::Other) => self.run_other(statement),
        }
    }

    /// Replaces the table with a new one, for a setting that cannot be changed after creation.
    fn create(&mut self, setting: &str) -> Result<(), String> {
        if self.table.occupants().next().is_some() || self.table.next_number() > 1 {
            return Err("`create` must come before the first player".to_owned());
        }
        let settings = match settings(self, setting) {
            Ok(Some(settings)) => settings,
            Err(NoOrder::Invalid(_, words) | NoOrder::Unreadable(words)) => return Err(words),
            Ok(None) | Err(NoOrder::Other) => return Err(format!("`{setting}` is no setting")),
        };
        self.table = Table::new(settings, self.now);
        Ok(())
    }

    fn run_other(&mut self, statement: &str) -> Result<(), String> {
        let mut words = Words::of(statement);
        match words.next().unwrap_or_default() {
            "cards" => {
                let seat = words.seat()?;
                self.stock.state(seat, words.cards()?)
            }
            "common" => self.stock.state_common(card(words.next().unwrap_or_default())?),
            "check-down" => self.check_down(),
            "wait" => {
                self.now.0 += i64::try_from(words.number()?).map_err(|_| "a day or two will do")? * 1_000_000;
                words.end()
            }
            "still-open" => {
                self.still_open = true;
                Ok(())
            }
            _ => expect::check(self, statement),
        }
    }

    /// Updates the script's state after an accepted request.
    fn after(&mut self, statement: &str) -> Result<(), String> {
        let mut words = Words::of(statement);
        match words.next() {
            Some("rules") => {
                self.preset = preset(&mut words)?;
                self.keep_flip()
            }
            Some("seat") => match statement.split_once(" cards ") {
                Some((_, cards)) => self.stock.state(words.seat()?, Words::of(cards).cards()?),
                None => Ok(()),
            },
            _ => Ok(()),
        }
    }

    /// Reapplies the flipped rule after a preset has overwritten it.
    fn keep_flip(&mut self) -> Result<(), String> {
        let Some(flip) = self.flip.clone().filter(|flip| flip.field != "shares") else { return Ok(()) };
        let mut settings = self.table.state().settings.clone();
        rules::set(&mut settings.hand.rules, &flip.field, &flip.value)?;
        self.follow(&Order::Table(TableCommand::ChangeSettings(settings)))
    }

    /// Makes each player check, for as long as checking is legal.
    fn check_down(&mut self) -> Result<(), String> {
        let mut checks = 0;
        while let (Some(seat), Some(_)) = (self.hand().waits_for(), self.hand().legal().offer(Action::Check)) {
            self.follow(&Order::Act { seat, action: Action::Check, to: None, all_in: false })?;
            checks += 1;
        }
        if checks > 0 { Ok(()) } else { Err(format!("nobody may check; legal: {}", self.hand().legal())) }
    }

    /// Checks that a request is rejected with the expected error. `text` has the form `STATEMENT -> Variant { data }`.
    fn refused(&mut self, text: &str) -> Result<(), String> {
        let (statement, expected) = text.rsplit_once(" -> ").ok_or("`->` and the refusal are missing")?;
        let found = match order::parse(self, statement) {
            Ok(orders) => {
                let [order] = orders.as_slice() else { return Err("one order is expected".to_owned()) };
                match self.ask(order, &self.stock) {
                    Err(Refused::Rejected(rejection)) => {
                        self.said = rejection.to_string();
                        self.refusals.insert(refusal::name(&rejection));
                        refusal::in_script(&rejection)
                    }
                    Err(Refused::Broken(broken)) => return Err(broken.to_string()),
                    Ok(_) => return Err(format!("`{statement}` is accepted; it should be refused: {expected}")),
                }
            }
            Err(NoOrder::Invalid(error, words)) => {
                self.said = words;
                error
            }
            Err(NoOrder::Unreadable(problem)) => return Err(problem),
            Err(NoOrder::Other) => return Err(format!("`{statement}` asks nothing of the table")),
        };
        if found == expected { Ok(()) } else { Err(format!("refused as {found}; the script says {expected}")) }
    }

    fn ask(&self, order: &Order, stock: &Stock) -> Result<Fresh, Refused> {
        let deck = stock.deck();
        let latest = self.hand().number();
        let play = |command| self.table.play(&deck, latest, &command);
        let events = match order {
            Order::Table(command) => return Ok(Fresh::Table(self.table.decide(command, self.now)?.map(Box::new))),
            Order::Deal { hand } => {
                let bond = DeckBond { origin: DeckOrigin::Scripted, root: [0; 32] };
                self.table.deal_at(self.now, hand.unwrap_or_else(|| self.table.next_number()), &deck, bond)
            }
            Order::Act { seat, action, to, .. } => play(Command::Act { seat: *seat, action: *action, to: *to }),
            Order::TimeOut { .. } => play(Command::TimeOut),
            Order::Cut(command) => play(command.clone()),
            Order::End { hand, command } => self.table.end(hand.unwrap_or(latest), command),
        };
        events.map(Fresh::Hand)
    }

    /// Executes a request that must be accepted.
    fn follow(&mut self, order: &Order) -> Result<(), String> {
        let deals = matches!(order, Order::Deal { .. });
        if deals {
            self.awards_are_named()?;
            self.awards_named = 0;
        }
        let before = if deals { self.stock.gathered() } else { self.stock.clone() };
        let waits_for = self.hand().waits_for();
        let ask = |stock: &Stock| self.ask(order, stock).map_err(|refused| format!("refused: {refused}"));
        // Decide twice: first to learn which positions are dealt, then with the script's cards in those positions.
        let mut stock = before.clone();
        stock.place(ask(&before)?.of_hand())?;
        let fresh = ask(&stock)?;
        let mut again = before;
        again.place(fresh.of_hand())?;
        if again.deck() != stock.deck() {
            return Err("R3: who is dealt which position hangs on the cards".to_owned());
        }
        self.stock = stock;
        self.apply(&fresh)?;
        self.fresh = fresh;
        self.is_as_said(order, waits_for)
    }

    fn apply(&mut self, fresh: &Fresh) -> Result<(), String> {
        let problem = |event: &dyn Debug, problem: &dyn Display| format!("after {event:?}: {problem}");
        if let Fresh::Table(Some(event)) = fresh {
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
            self.no_chip_is_made_or_lost().map_err(|error| problem(event, &error))?;
        }
        for event in fresh.of_hand() {
            let before = *self.table.chips();
            self.table.apply_to_hand(event).map_err(|error| problem(event, &error))?;
            if let Event::HandSettled { rake, .. } = event {
                self.raked += *rake;
            }
            self.only_an_ending_moves_chips(&before).map_err(|error| problem(event, &error))?;
            self.no_chip_is_made_or_lost().map_err(|error| problem(event, &error))?;
        }
        Ok(())
    }

    /// Verifies that the script has checked either all awards of the hand or none.
    fn awards_are_named(&self) -> Result<(), String> {
        let (named, all) = (self.awards_named, self.hand().awards().len());
        if named == 0 || named == all { Ok(()) } else { Err(format!("{named} of {all} awards are named")) }
    }

    /// Checks the conditions that must hold at the end of a script.
    pub fn close(&self) -> Result<(), String> {
        self.awards_are_named()?;
        if self.hand().is_open() != self.still_open {
            let is = if self.hand().is_open() { "is" } else { "is not" };
            return Err(format!("the script ends, and hand {} {is} open", self.hand().number()));
        }
        Ok(())
    }
}
