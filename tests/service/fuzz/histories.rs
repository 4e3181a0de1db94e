//! A fuzz target for PHH hand histories supplied by users.

use std::sync::{LazyLock, Mutex, PoisonError};

use razz_dealer::engine::Preset;
use razz_dealer::history::phh;
use razz_dealer::lab::playback::{ReplayError, Service, play};
use tokio::runtime::Runtime;

/// A service that all inputs share. It plays one hand at a time.
static SERVICE: LazyLock<(Runtime, Mutex<Service>)> = LazyLock::new(|| {
    let runtime = Runtime::new().expect("a runtime");
    let service = runtime.block_on(Service::start(Preset::Pokerstars)).expect("a service");
    (runtime, Mutex::new(service))
});

/// Parses the input as a PHH file, and replays all of its hands.
pub fn histories(data: &[u8]) {
    let Ok(text) = std::str::from_utf8(data) else { return };
    for file in ["hand.phh", "hands.phhs"] {
        for entry in phh::read(file, text) {
            let hand = match entry.hand {
                Ok(hand) => hand,
                Err(error) => {
                    assert!(error.line >= 1 && !error.to_string().is_empty());
                    continue;
                }
            };

            let (runtime, service) = &*SERVICE;
            let mut service = service.lock().unwrap_or_else(PoisonError::into_inner);
            match runtime.block_on(play(&mut service, &hand)) {
                Ok(_) | Err(ReplayError::File(..)) => {}
                Err(ReplayError::Service(error)) => panic!("{error:?}"),
            }
        }
    }
}
