//! Tests which connections are admitted, and which are evicted for them.

use super::*;
use crate::engine::PlayerId;

const LIMITS: Limits = Limits { total: 6, per_address: 4, per_player: 3 };

/// Connects the client that `word` describes, such as `a1`, and admits its calls. Each letter before the digit is a
/// caller, and lower-case letters are players. The digit is the address. After it, `s` makes every call a stream, `l`
/// only the last one, and `h` stands for HTTP/1.1.
fn connect_client(admission: &mut Admission, word: &str) -> (Id, Result<Option<Eviction>, Limit>) {
    let (names, rest) = word.split_at(word.find(|it: char| it.is_ascii_digit()).expect("a digit"));
    let (address, suffix) = rest.split_at(1);
    let (id, _) = admission.accept(IpAddr::from([10, 0, 0, address.parse().expect("a digit")]));

    let mut admitted = Ok(None);
    for letter in names.chars() {
        let caller = if letter.is_lowercase() {
            QuotaOwner::Player(PlayerId::new(&letter.to_string()).expect("an ID"))
        } else {
            QuotaOwner::Name(letter.to_string())
        };
        let kind = match suffix {
            "s" => CallKind::Stream,
            "l" if names.ends_with(letter) => CallKind::Stream,
            "h" => CallKind::UnaryOverHttp1,
            _ => CallKind::Unary,
        };
        admitted = admission.admit(id, &caller, kind);
    }
    (id, admitted)
}

#[test]
fn only_heavier_users_are_evicted_at_the_connection_limit() {
    let total = Limit::Total(6);
    let address = Limit::Address(4);
    let player = Limit::Player(3);
    // Each row has the open connections and a newcomer, in the notation of `connect_client`. The result is the limit
    // that refuses the newcomer, or else the evicted connection, if any, counted from 1 and with the limit it exceeds.
    let rows = [
        ("a1 a1", "a1", Ok(None)),
        ("a1 a2 a3", "a4", Ok(Some((1, player)))),
        ("a1 a1 a1 b2 b2 c2", "d3", Ok(Some((3, total)))),
        ("a1 a1 a1 b2 b2 c2", "b3", Err(total)),
        ("a1 b1 c1 d2 e2 f2", "g3", Err(total)),
        ("a1 b1 c1 d2 e2 f2", "P3", Ok(Some((6, total)))),
        ("a1 b1 c1 d2 P2 P2", "P3", Ok(Some((4, total)))),
        ("a1 b1 c1 P2 P2 P2", "P3", Err(total)),
        ("a1 b1 c1 P2 P2 P2", "d3", Err(total)),
        ("a1 b1 c1 P2 P2 P2", "Q3", Ok(Some((6, total)))),
        ("P1 P1 P1 P2 P2 P2", "a3", Ok(Some((6, total)))),
        ("P1s P1s", "P1s", Ok(None)),
        ("P1s P1s P1s", "P1s", Err(Limit::Streams(3))),
        ("P1s P1s P1s", "P1", Ok(None)),
        ("P1s P1s P1s P2s P2s", "P3s", Err(Limit::Streams(5))),
        ("a1 b1 c1 P2s P2s P2", "P3", Ok(Some((7, total)))),
        ("a1 b1 c1 P2s P2s P2", "P3s", Err(total)),
        ("a1 b1 c1 d1 e2", "f1", Err(address)),
        ("a1 b1 c1 d1 e2", "P1", Ok(Some((4, address)))),
        // The streams of all callers together leave room, and a call never ends one.
        ("a1s b1s c1s", "d1s", Err(Limit::Streams(3))),
        ("a1s b1s c1s", "a1", Ok(None)),
        ("a1s b1s c1s d1", "a1", Ok(Some((5, address)))),
        ("a1s a1s a1s d1", "P1", Ok(Some((4, address)))),
        ("a1s b1 b1 b1", "c1", Ok(Some((4, address)))),
        ("a1s b1 b1 b1", "c1h", Ok(Some((5, address)))),
        // A stream replaces only that of a heavy user.
        ("a1s a1s b1s", "c1s", Err(Limit::Streams(3))),
        ("a1s a1s b1 c1", "d1s", Err(address)),
        ("ba1l ba1l ba1l ba2l ba2l", "c3s", Ok(Some((5, Limit::Streams(5))))),
        ("ab1s ab1s ab1s", "c1s", Err(Limit::Streams(3))),
        ("P1s P1s P1s", "a1s", Ok(Some((3, Limit::Streams(3))))),
        ("a1s b1s c1s", "P1s", Ok(Some((3, Limit::Streams(3))))),
        // A player's limit ignores connections that others have used.
        ("ab1l aP1 ab1s", "a2", Ok(None)),
        ("ab1l a1 a2 a2", "a3", Ok(Some((2, player)))),
        ("a1s a1 a1", "a1h", Ok(Some((4, player)))),
        ("ab1 ab2 ab3 ab4 ab5 ab6", "P7", Ok(Some((6, total)))),
    ];

    for (before, newcomer, expected) in rows {
        let mut admission = Admission::new(LIMITS);
        before.split(' ').for_each(|word| _ = connect_client(&mut admission, word));
        let (_, admitted) = connect_client(&mut admission, newcomer);
        let admitted = admitted.map(|victim| victim.map(|victim| (victim.id, victim.limit)));
        assert_eq!(admitted, expected, "{newcomer} after {before}");
    }
}

#[test]
fn connection_counts_for_streams_until_its_last_one_ends() {
    let mut admission = Admission::new(LIMITS);
    // Three connections with streams are the limit for an address. The first carries the streams of two players.
    let [shared, ..] = ["ab1s", "c1s", "d1s"].map(|word| connect_client(&mut admission, word).0);

    for expected in [Err(Limit::Streams(3)), Ok(None)] {
        admission.end_stream(shared);
        assert_eq!(connect_client(&mut admission, "e1s").1, expected);
    }

    // Closing all connections leaves nothing behind.
    (0..=admission.next).for_each(|id| _ = admission.remove(id));
    assert!(admission.all.owned.is_empty() && admission.all.streaming.is_empty());
}

#[test]
fn idle_connections_evict_only_each_other() {
    let mut admission = Admission::new(LIMITS);
    let (probe, _) = admission.accept(IpAddr::from([10, 0, 1, 1]));
    admission.record_use(probe);
    let (slow, _) = admission.accept(IpAddr::from([10, 0, 1, 2]));

    // A flood of idle connections from three other addresses evicts neither of those two.
    for number in 0..200 {
        let (_, eviction) = admission.accept(IpAddr::from([10, 0, 0, number % 3]));
        assert!(eviction.is_none_or(|eviction| eviction.id > slow));
        assert!(max_connections_for(admission.all.len() as u64) <= u64::from(LIMITS.total));
    }

    assert_eq!(admission.admit(slow, &QuotaOwner::Name("lobby".to_owned()), CallKind::Unary), Ok(None));

    // After the timeout for a first call, the total is back at its limit, and the used connection is still open.
    (0..FIRST_CALL_TIMEOUT_TICKS).for_each(|_| _ = admission.evict_overdue_connections());
    assert_eq!(admission.all.len(), LIMITS.total as usize);
    assert!(admission.connections.contains_key(&probe));

    // Closing all connections leaves nothing behind.
    (0..=admission.next).for_each(|id| _ = admission.remove(id));
    assert!(admission.by_network.is_empty() && admission.all.owned.is_empty());
}
