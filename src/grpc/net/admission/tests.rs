//! Tests which connections are admitted, and which are evicted for them.

use super::*;

const LIMITS: Limits = Limits { total: 6, per_address: 4, per_player: 3 };

/// Connects and admits the client that `word` describes, such as `a1`. The letter is the caller, and the digit is
/// the address. Lower-case letters are players. A final `s` marks a stream over HTTP/1.1.
fn connect_client(admission: &mut Admission, word: &str) -> (Id, Result<Option<Eviction>, Limit>) {
    let (name, address) = word.trim_end_matches('s').split_at(1);
    let (id, _) = admission.accept(IpAddr::from([10, 0, 0, address.parse().expect("a digit")]));
    let player = PlayerId::new(name).filter(|_| name == name.to_lowercase());
    (
        id,
        admission.admit(
            id,
            player.map_or_else(|| QuotaOwner::Name(name.to_owned()), QuotaOwner::Player),
            word.ends_with('s'),
        ),
    )
}

#[test]
fn only_heavier_users_are_evicted_at_the_connection_limit() {
    let total = Limit::Total(6);
    let address = Limit::Address(4);
    let player = Limit::Player(3);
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
        ("a1 b1 c1 P2s P2s P2", "P3", Ok(Some((5, total)))),
        ("a1 b1 c1 P2s P2s P2", "P3s", Err(total)),
        ("a1 b1 c1 d1 e2", "f1", Err(address)),
        ("a1 b1 c1 d1 e2", "P1", Ok(Some((4, address)))),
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
fn player_limit_ignores_a_connection_shared_with_the_platform() {
    let mut admission = Admission::new(LIMITS);
    for _ in 0..4 {
        let (id, admitted) = connect_client(&mut admission, "a1");
        assert_eq!((admitted, admission.admit(id, QuotaOwner::Name("lobby".to_owned()), false)), (Ok(None), Ok(None)));
    }
}

#[test]
fn idle_connections_evict_only_each_other() {
    let mut admission = Admission::new(LIMITS);
    let (probe, _) = admission.accept(IpAddr::from([10, 0, 1, 1]));
    admission.record_health_check(probe);
    let (slow, _) = admission.accept(IpAddr::from([10, 0, 1, 2]));
    for number in 0..200 {
        let (_, eviction) = admission.accept(IpAddr::from([10, 0, 0, number % 3]));
        assert!(eviction.is_none_or(|eviction| eviction.id > slow));
        assert!(max_connections_for(admission.all.len() as u64) <= u64::from(LIMITS.total));
    }
    assert_eq!(admission.admit(slow, QuotaOwner::Name("lobby".to_owned()), false), Ok(None));
    (0..FIRST_CALL_TIMEOUT_TICKS).for_each(|_| _ = admission.evict_overdue_connections());
    assert_eq!(admission.all.len(), LIMITS.total as usize);
    assert!(admission.connections.contains_key(&probe));
    (0..=admission.next).for_each(|id| _ = admission.remove(id));
    assert!(admission.by_network.is_empty() && admission.all.by_owner.is_empty());
}
