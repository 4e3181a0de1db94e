//! A table whose dealer feeds its watchers, as a service does.

use std::sync::Arc;
use std::time::Duration;

use razz_dealer::dealer::{TablePlace, TableUpdate, TableWatch};
use razz_dealer::engine::Viewer;
use razz_dealer::history::{GameEvent, KnownCards};
use tokio::task::JoinHandle;

use crate::house::{Ground, House, TABLE, settings};

/// How long a stream may be silent before it has told everything. A dealer tells at once what it does itself.
const SILENCE: Duration = Duration::from_millis(300);

pub struct Scene {
    pub house: House,
    feeding: JoinHandle<()>,
}

impl Scene {
    pub async fn start(ground: &Ground, players: u8) -> Scene {
        Scene::of(House::seated(ground, settings(), players).await)
    }

    pub fn of(house: House) -> Scene {
        let feeding = tokio::spawn(Arc::clone(&house.dealer).feed_watchers());
        Scene { house, feeding }
    }

    pub async fn watch(&self, viewer: &Viewer, from: Option<TablePlace>) -> TableWatch {
        self.house.dealer.watch_table(TABLE, viewer, from).await.expect("a stream")
    }

    /// All updates until nothing happens any more.
    pub async fn hear(&self, watch: &mut TableWatch) -> Vec<Arc<TableUpdate>> {
        let mut heard = Vec::new();
        while let Ok(update) = tokio::time::timeout(SILENCE, watch.next()).await {
            heard.push(update.expect("an update"));
        }
        heard
    }

    pub async fn close(self) {
        self.feeding.abort();
        // The task holds the dealer until it has ended.
        let _ = self.feeding.await;
        self.house.close().await;
    }
}

/// The events in words, without down cards: afterwards more of them are known.
pub fn texts(events: &[GameEvent]) -> Vec<String> {
    events.iter().map(|event| event.text(&KnownCards::default())).collect()
}
