//! Tests that the WSOP preset caps heads-up raises at a tournament table.

use razz_dealer::pb::HeadsUpCap::{Always, NotHeadsUp, Unspecified};
use razz_dealer::pb::RulesPreset::Wsop;
use razz_dealer::pb::{self, HeadsUpCap};
use support::requests::{OTHER, TABLE, create, preset, settings};
use support::scene::Scene;

use super::{THIRD, cup, open};

fn cap(table: pb::Table) -> HeadsUpCap {
    let rules = table.settings.and_then(|it| it.rules).expect("rules");
    assert_eq!(rules.preset(), Wsop);
    rules.heads_up_cap()
}

#[tokio::test]
async fn only_new_tournament_tables_get_the_cap() {
    let (mut s, cup) = (Scene::start().await, cup(0, false));
    let with = |cap: HeadsUpCap| {
        let rules = Some(pb::HouseRules { heads_up_cap: cap.into(), ..preset(Wsop) });
        pb::TableSettings { rules, ..cup.clone() }
    };
    assert_eq!(cap(open(&mut s.client, OTHER, &with(Unspecified), &[]).await), Always);
    assert_eq!(cap(open(&mut s.client, THIRD, &settings(Wsop), &[]).await), NotHeadsUp);

    // The second request must count as a retry, because an earlier version stored the same record and hash for it as
    // this version stores for the first.
    let first = create(TABLE, with(NotHeadsUp));
    for ask in [first.clone(), pb::CreateTableRequest { settings: Some(with(Unspecified)), ..first }] {
        let created = s.client.tables.create_table(ask).await.expect("created").into_inner();
        assert_eq!(cap(created.table.expect("a table")), NotHeadsUp);
    }
    for (given, mask, expected) in [
        (Unspecified, "rules.max_raises", NotHeadsUp),
        (Unspecified, "rules", NotHeadsUp),
        (Unspecified, "rules.heads_up_cap", Always),
        (Unspecified, "rules", Always),
        (NotHeadsUp, "rules", NotHeadsUp),
    ] {
        assert_eq!(cap(s.update(with(given), &[mask]).await), expected, "{mask}");
    }
    s.stop().await;
}
