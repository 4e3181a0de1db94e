//! Tests that the WSOP preset caps heads-up raises at a tournament table.

use razz_dealer::pb::HeadsUpCap::{Always, NotHeadsUp, Unspecified};
use razz_dealer::pb::RulesPreset::Wsop;
use razz_dealer::pb::{self, HeadsUpCap};
use support::requests::{TABLE, create, preset, settings};
use support::test_server::TestServer;

use super::{SECOND_TABLE, THIRD_TABLE, cup_settings, open_table};

fn wsop_heads_up_cap(table: pb::Table) -> HeadsUpCap {
    let rules = table.settings.and_then(|it| it.rules).expect("rules");
    assert_eq!(rules.preset(), Wsop);
    rules.heads_up_cap()
}

#[tokio::test]
async fn new_wsop_tournament_table_caps_heads_up_raises() {
    let mut server = TestServer::start().await;
    let cup = cup_settings(0, false);
    let cup_with_cap = |cap: HeadsUpCap| {
        let rules = Some(pb::HouseRules { heads_up_cap: cap.into(), ..preset(Wsop) });
        pb::TableSettings { rules, ..cup.clone() }
    };

    // The preset's default differs between a tournament table and a cash table.
    assert_eq!(
        wsop_heads_up_cap(open_table(&mut server.client, SECOND_TABLE, &cup_with_cap(Unspecified), &[]).await),
        Always
    );
    assert_eq!(wsop_heads_up_cap(open_table(&mut server.client, THIRD_TABLE, &settings(Wsop), &[]).await), NotHeadsUp);

    // The second request must count as a retry, because an earlier version stored the same record and hash for it as
    // this version stores for the first.
    let first = create(TABLE, cup_with_cap(NotHeadsUp));
    for request in [first.clone(), pb::CreateTableRequest { settings: Some(cup_with_cap(Unspecified)), ..first }] {
        let created = server.client.tables.create_table(request).await.expect("created").into_inner();
        assert_eq!(wsop_heads_up_cap(created.table.expect("a table")), NotHeadsUp);
    }

    // Each update has the requested cap, the field mask, and the table's cap afterwards.
    for (given, mask, expected) in [
        (Unspecified, "rules.max_raises", NotHeadsUp),
        (Unspecified, "rules", NotHeadsUp),
        (Unspecified, "rules.heads_up_cap", Always),
        (Unspecified, "rules", Always),
        (NotHeadsUp, "rules", NotHeadsUp),
    ] {
        assert_eq!(wsop_heads_up_cap(server.update_table(cup_with_cap(given), &[mask]).await), expected, "{mask}");
    }
    server.stop().await;
}
