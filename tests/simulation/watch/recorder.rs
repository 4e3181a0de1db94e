//! Records what a stream of the scripted game sends, and when.

use std::sync::Arc;
use std::sync::mpsc::{Receiver, Sender, channel};

use razz_dealer::internal::dealer::{Dealer, DealerError, HandResponse, TableCursor, TableResponse};
use razz_dealer::internal::engine::{Micros, Viewer};
use razz_dealer::internal::history::{GameEvent, GameEventKind, KnownCards};
use razz_dealer::internal::ledger::HandId;

use super::game::{Game, Step};
use crate::clock::room::TABLE;
use crate::memory::MemoryStore;

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Subject {
    Table,
    Hand(u64),
}

pub struct Message {
    pub sent: Micros,
    pub table: Option<TableResponse>,
    pub hand: Option<HandResponse>,
    pub events: Vec<GameEvent>,
    pub known: KnownCards,
}

pub struct Recorder {
    pub messages: Receiver<Message>,
    /// When and how the stream ended.
    pub end: Receiver<(Micros, Result<(), DealerError>)>,
}

impl Recorder {
    /// Opens a stream, and reads it in the background.
    pub fn start(game: &Game, viewer: Viewer, subject: Subject, from: Option<TableCursor>) -> Recorder {
        let hand = match subject {
            Subject::Table => None,
            Subject::Hand(number) => Some(game.hand(number).expect("a dealt hand").id),
        };
        let (sender, messages) = channel();
        let (end_sender, end) = channel();
        let reader = Reader { dealer: game.room.dealer(0), store: Arc::clone(&game.room.store), viewer, from, sender };

        tokio::spawn(async move {
            let result = match hand {
                None => reader.read_table().await,
                Some(hand) => reader.read_hand(hand).await,
            };
            _ = end_sender.send((reader.now(), result));
        });
        Recorder { messages, end }
    }
}

struct Reader {
    dealer: Arc<Dealer>,
    store: Arc<MemoryStore>,
    viewer: Viewer,
    from: Option<TableCursor>,
    sender: Sender<Message>,
}

impl Reader {
    fn now(&self) -> Micros {
        Micros(self.store.data().clock)
    }

    async fn read_table(&self) -> Result<(), DealerError> {
        let mut watch = self.dealer.watch_table(TABLE, &self.viewer, self.from).await?;
        loop {
            let update = Arc::unwrap_or_clone(watch.next().await?);
            let hand = update.table.hand.clone();
            let table = Some(update.table);
            let message = Message { sent: self.now(), table, hand, events: update.events, known: update.known };
            if self.sender.send(message).is_err() {
                return Ok(());
            }
        }
    }

    async fn read_hand(&self, id: HandId) -> Result<(), DealerError> {
        let mut watch = self.dealer.watch_hand(id, &self.viewer, self.from.map(|from| from.hand_tip)).await?;
        while let Some(update) = watch.next().await? {
            // While the whole hand is hidden, heartbeats have a placeholder without players.
            let hand = Some(update.hand).filter(|hand| !hand.view.seats.is_empty());
            let message = Message { sent: self.now(), table: None, hand, events: update.events, known: update.known };
            _ = self.sender.send(message);
        }
        Ok(())
    }
}

/// Returns the step that an event announces. Other events, such as antes, only accompany a step.
pub fn step_of(event: &GameEvent) -> Option<Step> {
    Some(match event.what {
        GameEventKind::HandStarted(..) => Step::Deal,
        GameEventKind::Acted { action, .. } => Step::Act(action),
        GameEventKind::HandVoided(_) => Step::Void,
        GameEventKind::SettingsChanged => Step::ChangeSettings,
        GameEventKind::SeatTaken(_) => Step::Sit,
        GameEventKind::SeatLeft(_) => Step::Leave,
        _ => return None,
    })
}
