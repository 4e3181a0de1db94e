//! A fuzz target for PHH hand histories supplied by users.

use std::sync::{LazyLock, Mutex, PoisonError};

use razz_dealer::internal::engine::Preset;
use razz_dealer::internal::history::phh::play::FallbackRules;
use razz_dealer::internal::history::phh::{HandReader, ParsedEntry};
use razz_dealer::internal::lab::playback::{ReplayError, Service, replay_parsed_hand};
use tokio::runtime::Runtime;

/// A service that all inputs share. It plays one hand at a time.
static SERVICE: LazyLock<(Runtime, Mutex<Service>)> = LazyLock::new(|| {
    let runtime = Runtime::new().expect("a runtime");
    let service = runtime.block_on(Service::start()).expect("a service");
    (runtime, Mutex::new(service))
});

/// Parses the input as a PHH file, and replays all of its hands.
pub fn histories(data: &[u8]) {
    for file in ["hand.phh", "hands.phhs"] {
        for (_, entry) in HandReader::new(file, data) {
            let hand = match entry {
                ParsedEntry::Razz(hand) => hand,
                ParsedEntry::OtherGame(..) => continue,
                ParsedEntry::Error(line, problem) => {
                    assert!(line >= 1 && !problem.to_string().is_empty());
                    continue;
                }
            };

            let (runtime, service) = &*SERVICE;
            let mut service = service.lock().unwrap_or_else(PoisonError::into_inner);
            match runtime.block_on(replay_parsed_hand(
                Some(&mut service),
                &hand,
                FallbackRules::Chosen(Preset::Pokerstars),
            )) {
                Ok(_) | Err(ReplayError::File(..)) => {}
                Err(ReplayError::Service(error)) => panic!("{error:?}"),
            }
        }
    }
}
