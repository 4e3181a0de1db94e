//! A simulated platform that drives one table. It calls random dealers, retries after lost responses and temporary
//! errors, and checks that each request takes effect exactly once.

pub mod cuts;
mod data_loss;

use std::assert_matches;
use std::rc::Rc;

use razz_dealer::internal::dealer::{DealerError, HandResponse, RequestContext, RequestId, TableRequest};
use razz_dealer::internal::engine::{
    Chips, Micros, PlayerId, PlayerName, Rejection, Seat, Status, TableCommand, TableSettings, Viewer,
};
use razz_dealer::internal::lab::players::Dice;
use razz_dealer::internal::ledger::{TableId, WalletKey};
use razz_dealer::internal::store::RequestKey;
use support::low_cards;

use crate::fleet::{Fleet, is_retryable};
use crate::tables::{TableSpec, chips, schedule};

/// A request from the platform. Deposits and withdrawals specify a wallet key.
#[derive(Clone, Debug)]
enum Step {
    Hand(TableRequest),
    Table(TableCommand),
    Deposit(WalletKey, Chips),
    Withdraw(WalletKey, Chips),
}

type CallResult = Result<Option<HandResponse>, DealerError>;

/// The simulated platform for one table.
pub struct Caller {
    fleet: Rc<Fleet>,
    table: TableId,
    pub settings: TableSettings,
    players: Vec<(Seat, PlayerId)>,
    dice: Dice,
    hand: Option<HandResponse>,
    requests: u64,
    /// A sample of the successful requests, to be retried later.
    done: Vec<(String, Step)>,
    /// Acknowledged deposits minus acknowledged withdrawals.
    pub deposited: i64,
    pub cuts: cuts::CutState,
}

pub fn context(id: &str) -> RequestContext {
    let request_id = RequestId::new(id).expect("an id");
    RequestContext { request_id, actor: "platform".to_owned(), caller: String::new(), trace: String::new(), hand: None }
}

impl Caller {
    pub fn new(fleet: &Rc<Fleet>, seed: u64, number: u8, kind: TableSpec) -> Caller {
        let mut dice = Dice::new(seed, 10 + u64::from(number));
        let settings = kind.settings(&mut dice, Micros(fleet.store.data().clock));
        let count = 2 + dice.below(u64::from(settings.seat_count) - 1);
        let players = Seat::all().take(usize::try_from(count).expect("few")).map(|seat| (seat, kind.player(seat)));
        Caller {
            fleet: Rc::clone(fleet),
            table: TableId([number; 16]),
            settings,
            players: players.collect(),
            dice,
            hand: None,
            requests: 0,
            done: Vec::new(),
            deposited: 0,
            cuts: cuts::CutState::default(),
        }
    }

    /// Plays until the store has this many records.
    pub async fn play(&mut self, records: u64) {
        self.create_table().await;
        for (seat, player) in self.players.clone() {
            self.execute(Step::Deposit(self.wallet(&player), chips(1_000))).await.expect("a deposit");
            let chips = chips(100 + 50 * u64::from(seat.number()));
            let sit = self.take_seat(Some(seat), player, chips);
            self.execute(Step::Table(sit)).await.expect("a free seat");
        }

        while self.fleet.store.data().records < records {
            match self.dice.below(100) {
                0 => self.retry_old_request().await,
                1 => Box::pin(self.race_actions()).await,
                2 => self.send_random_change().await,
                3..6 if self.settings.cut_time_ms > 0 => self.pledge().await,
                _ => self.advance().await,
            }
        }

        if self.dice.chance(50) {
            self.close().await;
        }
    }

    /// Asks the table to close after the current hand, and plays that hand to its end.
    async fn close(&mut self) {
        self.execute(Step::Table(TableCommand::CloseAfterHand)).await.expect("an open table");
        self.refresh().await;
        while self.hand.as_ref().is_some_and(|hand| matches!(hand.view.status, Status::Playing | Status::PlayedOut)) {
            self.advance().await;
        }
    }

    fn wallet(&self, player: &PlayerId) -> WalletKey {
        WalletKey::new(player, &self.settings.currency)
    }

    /// Returns a command that seats the player. Some players get a display name, which is the same for all of them.
    fn take_seat(&mut self, seat: Option<Seat>, player: PlayerId, chips: Chips) -> TableCommand {
        match PlayerName::new("Jürgen").filter(|_| self.dice.chance(30)) {
            Some(name) => TableCommand::TakeSeatAs { seat, player, chips, name },
            None => TableCommand::TakeSeat { seat, player, chips },
        }
    }

    /// Returns a request that restarts the tournament's levels.
    fn reschedule(&self) -> Step {
        let tournament = Some(schedule(Micros(self.fleet.store.data().clock)));
        Step::Table(TableCommand::ChangeSettings(TableSettings { tournament, ..self.settings.clone() }))
    }

    async fn create_table(&mut self) {
        let context = context("create");
        loop {
            let (table, settings, context) = (self.table, self.settings.clone(), context.clone());
            let number = self.dice.below(8);
            let call = async |dealer: std::sync::Arc<razz_dealer::internal::dealer::Dealer>| {
                dealer.create_table(table, settings, &context).await
            };
            match self.fleet.call(number, call).await {
                Some(Ok(_)) => return,
                Some(Err(error)) if !is_retryable(&error) => panic!("{error:?}"),
                _ => {}
            }
        }
    }

    fn next_id(&mut self) -> String {
        self.requests += 1;
        self.requests.to_string()
    }

    /// Sends the request that moves play forward: a cut, an action, a settlement or a deal.
    async fn advance(&mut self) {
        let latest = self.hand.as_ref().map_or(0, |hand| hand.view.number);
        let step = match &self.hand {
            Some(hand) if hand.cut.is_some() => return Box::pin(self.cut(hand.clone())).await,
            Some(hand) if hand.view.status == Status::Playing => self.random_action(&hand.clone()),
            Some(hand) if hand.view.status == Status::PlayedOut && self.dice.chance(50) => {
                TableRequest::Settle { hand: hand.view.number }
            }
            Some(hand) if hand.view.status == Status::PlayedOut => {
                let number = self.dice.below(8);
                self.fleet.settle_overdue(number).await;
                TableRequest::Settle { hand: hand.view.number }
            }
            _ => TableRequest::Deal { hand: latest + 1 },
        };

        match self.execute(Step::Hand(step)).await {
            Ok(_) => {}
            Err(DealerError::Rejected { why: Rejection::TooFewStacks { .. }, .. }) => self.refill().await,
            // The database clock was set back by an hour, so restart the levels instead of waiting.
            Err(DealerError::Rejected { why: Rejection::TournamentPaused { until }, .. })
                if until.0 > self.fleet.store.data().clock + 1_000_000 =>
            {
                self.execute(self.reschedule()).await.expect("new levels");
            }
            // The dealer timed a player out, or the tournament is on a break.
            Err(DealerError::HandChanged { .. } | DealerError::Rejected { .. }) if self.is_timed() => {
                self.refresh().await;
            }
            Err(error) => panic!("table {}: {error:?}", self.table),
        }
    }

    /// Returns whether the table has an action clock. At tables without one, no player leaves during a hand.
    fn is_timed(&self) -> bool {
        self.settings.hand.clock.is_on()
    }

    /// Fetches the table's latest hand, and retries until a dealer responds.
    async fn refresh(&mut self) {
        loop {
            let table = self.table;
            let number = self.dice.below(8);
            let call = async |dealer: std::sync::Arc<razz_dealer::internal::dealer::Dealer>| {
                dealer.table(table, &Viewer::Public).await
            };
            match self.fleet.call(number, call).await {
                Some(Ok(table)) => return self.update_hand(Ok(table.hand)),
                Some(Err(error)) if !is_retryable(&error) => panic!("{error:?}"),
                _ => {}
            }
        }
    }

    fn random_action(&mut self, hand: &HandResponse) -> TableRequest {
        let legal = &hand.view.legal;
        let offers: Vec<_> = legal.offers().map(|offer| offer.action).collect();
        // Offers are ordered by cost. Fold rarely, so that hands last long.
        let action = match self.dice.below(10) {
            0 => self.dice.pick(&offers),
            1 => offers.last().copied(),
            _ => offers.get(1).or(offers.first()).copied(),
        };

        let player = hand.view.seats.iter().find(|seat| Some(seat.seat) == legal.seat).expect("somebody's turn");
        TableRequest::Act {
            hand: hand.view.number,
            player: player.player.clone(),
            action: action.expect("an offer"),
            expected_seq: Some(hand.tip.seq.0),
        }
    }

    /// Gives every player a seat and chips again.
    async fn refill(&mut self) {
        for (_, player) in self.players.clone() {
            self.execute(Step::Deposit(self.wallet(&player), chips(200))).await.expect("a deposit");
            let add = TableCommand::AddChips { player: player.clone(), chips: chips(200) };
            if let Err(DealerError::Rejected { why: Rejection::NotSeated, .. }) = self.execute(Step::Table(add)).await {
                if self.settings.tournament.is_some() {
                    // The dealer may not have recorded the elimination yet.
                    let leave = TableCommand::LeaveSeat { player: player.clone(), after_hand: false };
                    let _ = self.execute(Step::Table(leave)).await;
                }
                let sit = self.take_seat(None, player.clone(), chips(200));
                self.execute(Step::Table(sit)).await.expect("a free seat");
            }

            let play = TableCommand::SetSittingOut { player, sitting_out: false };
            let plays = self.execute(Step::Table(play)).await;
            // A player who was leaving, idle or eliminated may have lost their seat in the meantime.
            assert_matches!(plays, Ok(_) | Err(DealerError::Rejected { why: Rejection::NotSeated, .. }));
        }
    }

    /// Sends a random request other than an action, such as a deposit or a seat change. The dealer may reject it.
    async fn send_random_change(&mut self) {
        let latest = self.hand.as_ref().map_or(0, |hand| hand.view.number);
        let (seat, player) =
            self.players[usize::try_from(self.dice.below(self.players.len() as u64)).expect("few")].clone();
        let amount = chips(1 + self.dice.below(300));

        let step = match self.dice.below(12) {
            0 => Step::Deposit(self.wallet(&player), amount),
            1 => Step::Withdraw(self.wallet(&player), amount),
            2 | 3 => Step::Table(TableCommand::AddChips { player, chips: amount }),
            4 => Step::Table(TableCommand::LeaveSeat { player, after_hand: self.is_timed() }),
            5 => Step::Table(TableCommand::TakeSeat {
                seat: self.dice.chance(50).then_some(seat),
                player,
                chips: amount,
            }),
            6 => Step::Table(TableCommand::CollectRake),
            7 => Step::Table(TableCommand::SetSittingOut { player, sitting_out: self.dice.chance(30) }),
            8 => Step::Table(TableCommand::SetConnected { player, connected: self.dice.chance(50) }),
            9 if self.is_timed() => Step::Table(TableCommand::LeaveAfterPlay { player }),
            10 if self.settings.tournament.is_some() => self.reschedule(),
            _ => Step::Hand(TableRequest::Void { hand: latest.max(1), reason: "a test".into() }),
        };

        match self.execute(step).await {
            Ok(_) | Err(DealerError::Rejected { .. } | DealerError::BalanceTooLow { .. }) => {}
            Err(error) => panic!("table {}: {error:?}", self.table),
        }
    }

    /// Retries an earlier request, as a client does after a lost response, and checks that nothing changes.
    async fn retry_old_request(&mut self) {
        let count = self.done.len() as u64;
        let Some((id, step)) = self.done.get(usize::try_from(self.dice.below(count)).expect("an index")).cloned()
        else {
            return;
        };

        let records = self.record_count();
        let result = self.send(&id, &step).await;
        result.unwrap_or_else(|error| panic!("{step:?} was carried out before, and a repeat gets {error:?}"));

        self.cuts.covered.extend(matches!(step, Step::Hand(TableRequest::Cut { .. })).then_some("repeated cut"));
        // The dealers may have settled the hand or timed players out meanwhile, but nothing else may add a record.
        assert!(self.record_count() <= records + 1 || self.is_timed(), "the repeat of {step:?} has changed something");
    }

    /// Returns the number of records of this table and its latest hand.
    fn record_count(&self) -> usize {
        let data = self.fleet.store.data();
        let table = &data.tables[&self.table];
        let hand = table.latest.and_then(|latest| data.hands.get(&latest.id));
        table.records.len() + hand.map_or(0, |hand| hand.records.len())
    }

    /// Sends two concurrent actions for the same player, and checks that only one succeeds.
    async fn race_actions(&mut self) {
        let Some(hand) = self.hand.clone().filter(|hand| hand.view.legal.seat.is_some()) else { return };
        let steps = [self.random_action(&hand), self.random_action(&hand)].map(Step::Hand);
        let winners = self.race(steps).await.iter().flatten().count();
        let is_late = winners == 0 && self.is_timed();
        assert!(winners == 1 || is_late, "{winners} of two actions on the same state succeed");
    }

    /// Sends two requests concurrently.
    async fn race(&mut self, steps: [Step; 2]) -> [CallResult; 2] {
        let ids = [self.next_id(), self.next_id()];
        let mut other = Dice::new(self.requests, 3);
        let (mut mine, fleet) = (Dice::new(self.requests, 4), Rc::clone(&self.fleet));
        let results = <[CallResult; 2]>::from(tokio::join!(
            Box::pin(send(&fleet, self.table, &mut mine, context(&ids[0]), &steps[0])),
            Box::pin(send(&fleet, self.table, &mut other, context(&ids[1]), &steps[1])),
        ));

        for ((id, step), result) in ids.iter().zip(&steps).zip(&results) {
            self.check_recorded(id, step, result);
            self.update_hand(Ok(result.as_ref().ok().cloned().flatten()));
        }
        results
    }

    /// Sends a new request, retries it until the result is definite, and checks the result against the store.
    async fn execute(&mut self, step: Step) -> CallResult {
        let id = self.next_id();
        let result = self.send(&id, &step).await;
        self.check_recorded(&id, &step, &result);

        if result.is_ok() {
            match &step {
                Step::Deposit(_, chips) => self.deposited += chips.units(),
                Step::Withdraw(_, chips) => self.deposited -= chips.units(),
                _ => {}
            }
            if self.dice.chance(20) {
                self.done.push((id, step));
            }
        }
        result
    }

    async fn send(&mut self, id: &str, step: &Step) -> CallResult {
        let (fleet, context) = (Rc::clone(&self.fleet), context(id));
        let result = send(&fleet, self.table, &mut self.dice, context, step).await;
        self.update_hand(result.as_ref().map(Option::clone).map_err(|_| DealerError::Busy));
        result
    }

    /// Saves the hand in the response, unless a newer state is already known.
    fn update_hand(&mut self, result: CallResult) {
        let position = |hand: &HandResponse| (hand.view.number, hand.tip.seq);
        if let Ok(Some(hand)) = result
            && self.hand.as_ref().is_none_or(|before| position(before) <= position(&hand))
        {
            assert_eq!(low_cards::find_mismatch(&low_cards::hand_message(hand.view.clone())), None);
            self.hand = Some(hand);
        }
    }

    /// Checks that a request has a record if and only if it was acknowledged. The store itself checks for duplicates.
    fn check_recorded(&self, id: &str, step: &Step, result: &CallResult) {
        let data = self.fleet.store.data();
        let key = RequestKey { actor: "platform".to_owned(), id: id.to_owned() };
        let is_recorded = match step {
            Step::Hand(request) => {
                let hand = match request {
                    TableRequest::Deal { hand }
                    | TableRequest::DealInPause { hand }
                    | TableRequest::Act { hand, .. }
                    | TableRequest::TimeOut { hand, .. }
                    | TableRequest::RestartClock { hand, .. }
                    | TableRequest::Cut { hand, .. }
                    | TableRequest::EndCut { hand }
                    | TableRequest::Settle { hand }
                    | TableRequest::Void { hand, .. } => data.numbers.get(&(self.table, *hand)),
                    TableRequest::Table(_) | TableRequest::Update(_) => None,
                };
                hand.is_some_and(|hand| data.requests.contains(&(*hand, key.actor, key.id)))
            }
            Step::Table(_) => {
                data.tables[&self.table].records.iter().any(|stored| stored.request.as_ref() == Some(&key))
            }
            Step::Deposit(player, _) | Step::Withdraw(player, _) => data
                .wallets
                .get(player)
                .is_some_and(|wallet| wallet.records.iter().any(|stored| stored.stored.request.as_ref() == Some(&key))),
        };

        // A settlement or void that has already taken effect succeeds without a new record.
        let may_be_no_op = matches!(step, Step::Hand(TableRequest::Settle { .. } | TableRequest::Void { .. }));
        assert!(is_recorded == result.is_ok() || may_be_no_op && result.is_ok(), "{id}: {step:?} got {result:?}");
    }
}

/// Sends a request to random dealers until one returns a success or a permanent error.
async fn send(fleet: &Fleet, table: TableId, dice: &mut Dice, context: RequestContext, step: &Step) -> CallResult {
    loop {
        let call = async |dealer: std::sync::Arc<razz_dealer::internal::dealer::Dealer>| match step.clone() {
            Step::Hand(request) => dealer.play(table, &context, &request, &Viewer::Public).await.map(Some),
            Step::Table(command) => dealer.change_table(table, command, &context).await.map(|_| None),
            Step::Deposit(player, chips) => dealer.deposit(player, chips, &context).await.map(|_| None),
            Step::Withdraw(player, chips) => dealer.withdraw(player, chips, &context).await.map(|_| None),
        };
        match fleet.call(dice.below(8), call).await {
            Some(Err(error)) if is_retryable(&error) => {}
            Some(result) => return result,
            None => {}
        }
    }
}
