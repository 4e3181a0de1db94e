//! Tests that the WSOP preset caps heads-up raises at a tournament table.

use razz_dealer::pb::HeadsUpCap::{Always, NotHeadsUp, Unspecified};
use razz_dealer::pb::RulesPreset::Wsop;
use razz_dealer::pb::{self, HeadsUpCap};
use support::requests::{TABLE, UNKNOWN_ID, create, preset, settings};
use support::test_server::TestServer;

use super::{THIRD, cup_settings, open_table};

fn wsop_heads_up_cap(table: pb::Table) -> HeadsUpCap {
    let rules = table.settings.and_then(|it| it.rules).expect("rules");
    assert_eq!(rules.preset(), Wsop);
    rules.heads_up_cap()
}

#[tokio::test]
async fn new_wsop_tournament_table_caps_heads_up_raises() {
    let mut s = TestServer::start().await;
    let cup = cup_settings(0, false);
    let with = |cap: HeadsUpCap| {
        let rules = Some(pb::HouseRules { heads_up_cap: cap.into(), ..preset(Wsop) });
        pb::TableSettings { rules, ..cup.clone() }
    };

    assert_eq!(wsop_heads_up_cap(open_table(&mut s.client, UNKNOWN_ID, &with(Unspecified), &[]).await), Always);
    assert_eq!(wsop_heads_up_cap(open_table(&mut s.client, THIRD, &settings(Wsop), &[]).await), NotHeadsUp);

    // The second request must count as a retry, because an earlier version stored the same record and hash for it as
    // this version stores for the first.
    let first = create(TABLE, with(NotHeadsUp));
    for request in [first.clone(), pb::CreateTableRequest { settings: Some(with(Unspecified)), ..first }] {
        let created = s.client.tables.create_table(request).await.expect("created").into_inner();
        assert_eq!(wsop_heads_up_cap(created.table.expect("a table")), NotHeadsUp);
    }

    for (given, mask, expected) in [
        (Unspecified, "rules.max_raises", NotHeadsUp),
        (Unspecified, "rules", NotHeadsUp),
        (Unspecified, "rules.heads_up_cap", Always),
        (Unspecified, "rules", Always),
        (NotHeadsUp, "rules", NotHeadsUp),
    ] {
        assert_eq!(wsop_heads_up_cap(s.update_table(with(given), &[mask]).await), expected, "{mask}");
    }
    s.stop().await;
}
