//! Makes one random change in a proof file, but never in its format or kind.

use chacha20::ChaCha20Rng;
use chacha20::rand_core::Rng;
use razz_dealer::internal::engine::Card;
use serde_json::Value;

/// Returns a random number below `choices`. The distribution is close enough to uniform for these tests.
pub fn random_below(rng: &mut ChaCha20Rng, choices: usize) -> usize {
    usize::try_from(rng.next_u32()).expect("fits") % choices
}

/// Changes one string, number or array in a proof, and returns its JSON pointer.
pub fn tamper(rng: &mut ChaCha20Rng, proof: &mut Value) -> String {
    let mut places = Vec::new();
    collect_pointers(proof, "", &mut places);
    places.retain(|place| !["/format", "/kind"].contains(&place.as_str()));
    let place = places[random_below(rng, places.len())].clone();

    let value = proof.pointer_mut(&place).expect("it is there");
    let before = value.clone();
    while *value == before {
        match value {
            Value::String(text) => *text = mutate_string(rng, text),
            Value::Number(number) => *value = (number.as_u64().expect("whole") ^ (1 << random_below(rng, 3))).into(),
            Value::Array(list) => mutate_array(rng, list),
            other => panic!("a proof never contains {other}"),
        }
    }
    place
}

/// Collects the JSON pointers of all values that can be changed: strings, numbers and non-empty arrays.
fn collect_pointers(value: &Value, place: &str, places: &mut Vec<String>) {
    match value {
        Value::Object(fields) => {
            fields.iter().for_each(|(name, inner)| collect_pointers(inner, &format!("{place}/{name}"), places));
        }
        Value::Array(list) if !list.is_empty() => {
            places.push(place.to_owned());
            list.iter()
                .enumerate()
                .for_each(|(index, inner)| collect_pointers(inner, &format!("{place}/{index}"), places));
        }
        Value::Array(_) => {}
        _ => places.push(place.to_owned()),
    }
}

fn mutate_string(rng: &mut ChaCha20Rng, text: &str) -> String {
    if text.parse::<Card>().is_ok() {
        let index = u8::try_from(random_below(rng, Card::COUNT)).expect("small");
        return Card::from_index(index).expect("a card").to_string();
    }
    let at = random_below(rng, text.len());
    let other = char::from(b"0123456789abcdef"[random_below(rng, 16)]);
    let change = |(index, old)| if index == at && old != '-' { other } else { old };
    text.chars().enumerate().map(change).collect()
}

fn mutate_array(rng: &mut ChaCha20Rng, list: &mut Vec<Value>) {
    let one = random_below(rng, list.len());
    let two = random_below(rng, list.len());
    match random_below(rng, 3) {
        0 => drop(list.remove(one)),
        1 => list.insert(one, list[two].clone()),
        _ => list.swap(one, two),
    }
}
