//! The alterations that no rule for single rows produces: changes of many rows at once, and of the schema.

use super::super::schema::false_declarations;
use super::alteration::{Alteration, drop_postgres_index_sql};
use super::database::Owner;
use super::room::{DAY, Room};

const DEPOSITS_WITH_A_SEAT: &str = "UPDATE wallet_records SET seat = 3 WHERE player = 'ann' AND seat IS NULL";

/// `:HAND` is the ID of the first settled hand, and `:MONTH` is a duration of 30 days.
const ON_BOTH_STORES: &[&str] = &[
    "UPDATE wallet_records SET amount = -amount WHERE seat = 0",
    "UPDATE wallet_records SET stored_at = stored_at + :MONTH WHERE seq = 1 AND player IN ('ann', 'bob')",
    "UPDATE hand_players SET ended = 0 WHERE hand = :HAND",
    "UPDATE hand_players SET ended = (SELECT max(ended) + 1 FROM hand_players) WHERE hand = :HAND",
    "UPDATE hand_players SET ended = ended + 1 WHERE ended = (SELECT max(ended) FROM hand_players)",
    "UPDATE hand_players SET ended = ended * 2",
    // The last hand of the default currency and the last one in `eur` change places in exports.
    "UPDATE hand_players SET ended = 7 - ended WHERE ended IN (3, 4)",
    "INSERT INTO report_rake SELECT currency, kind, is_day, start, 'ghost', 0, 0 FROM report_rake WHERE name = 'ann'",
    "INSERT INTO report_rake SELECT DISTINCT currency, kind, is_day, 0, name, 0, 0 FROM report_rake",
    "UPDATE tlog_head SET checkpoint = NULL",
    "UPDATE tlog_head SET checkpoint = replace(checkpoint, 'house.example', 'other.example')",
    "DELETE FROM staff_records",
    "DELETE FROM tournament_clocks",
    "DELETE FROM report_rake; DELETE FROM report_seats; DELETE FROM report_hands",
    "UPDATE report_totals SET units = units + 1 WHERE span = 3",
    "INSERT INTO report_totals SELECT currency, player, span, 0, figure, 0, 0, 0 FROM report_totals \
     WHERE span = 2 ORDER BY 1, 2, 5 LIMIT 1",
    "DELETE FROM report_openings",
];

const ON_POSTGRES: &[&str] = &[
    "ALTER TABLE wallet_records DROP CONSTRAINT wallet_records_check; :SEAT",
    "ALTER TABLE report_cursor DROP CONSTRAINT report_cursor_only_row_check; \
     INSERT INTO report_cursor SELECT version, generation, 0, '', 0, 2 FROM report_cursor",
    "ALTER TABLE tlog_head DROP CONSTRAINT tlog_head_one_check; \
     INSERT INTO tlog_head VALUES (false, 0, sha256(''), NULL)",
    "INSERT INTO tlog_queue (leaf) SELECT leaf FROM tlog_leaves WHERE position(uuid_send(:HAND) IN leaf) > 0",
    "INSERT INTO tlog_queue (leaf) SELECT leaf FROM tlog_queue",
    // This policy hides rows only from the queries of the rake report, which add them up.
    "ALTER TABLE report_rake ENABLE ROW LEVEL SECURITY; \
     CREATE POLICY hide ON report_rake USING (current_query() NOT ILIKE '%sum(%')",
    // This one hides rows only from the views.
    "ALTER TABLE wallet_records ENABLE ROW LEVEL SECURITY, FORCE ROW LEVEL SECURITY; \
     CREATE POLICY hide ON wallet_records USING (current_user <> 'razz_analyst' OR player <> 'ann')",
    "CREATE TABLE child () INHERITS (wallet_records); \
     INSERT INTO child SELECT * FROM wallet_records WHERE player = 'ann' AND seq = 1",
    "CREATE TABLE child () INHERITS (wallets); INSERT INTO child SELECT * FROM wallets WHERE player = 'ann'",
    "ALTER TABLE report_rake RENAME TO hidden; \
     CREATE VIEW report_rake AS SELECT * FROM hidden WHERE current_query() NOT ILIKE '%sum(%'; \
     GRANT ALL ON report_rake TO razz_dealer",
    "CREATE FUNCTION public.div(numeric, integer) RETURNS numeric LANGUAGE sql RETURN 1",
    "CREATE FUNCTION public.mod(numeric, integer) RETURNS numeric LANGUAGE sql RETURN 1",
    "CREATE FUNCTION zero(numeric, integer) RETURNS numeric LANGUAGE sql RETURN 0; \
     CREATE OPERATOR public.* (LEFTARG = numeric, RIGHTARG = integer, FUNCTION = zero)",
    "CREATE FUNCTION later(bigint, interval) RETURNS interval LANGUAGE sql RETURN ($1::float8 + 1e11) * $2; \
     CREATE OPERATOR public.* (LEFTARG = bigint, RIGHTARG = interval, FUNCTION = later)",
    "CREATE OR REPLACE FUNCTION razz_leaf_key(leaf bytea) RETURNS bytea LANGUAGE sql IMMUTABLE RETURN ''::bytea",
    "ALTER TABLE report_rake ALTER name TYPE text COLLATE \"POSIX\", ALTER rake TYPE real",
    "ALTER TABLE staff_records ALTER stored_at TYPE timestamptz(0)",
    "CREATE RULE ignore AS ON INSERT TO report_rake DO INSTEAD NOTHING",
    "CREATE FUNCTION erase() RETURNS trigger LANGUAGE plpgsql AS \
     'BEGIN UPDATE report_rake SET rake = 0; RETURN NULL; END'; \
     CREATE TRIGGER more AFTER UPDATE ON report_cursor EXECUTE FUNCTION erase()",
    "REVOKE SELECT ON report_rake FROM razz_dealer",
    "SELECT setval('hand_ends', 1)",
    "DO $$ BEGIN EXECUTE format('ALTER DATABASE %I SET timezone = ''Asia/Kathmandu''', current_database()); END $$",
    // This turns over every switch that an owner may set, except the one that makes the room refuse all commands.
    "DO $$ DECLARE change text; BEGIN \
         FOR change IN \
             SELECT format('%s = %s', name, setting = 'off') FROM pg_settings \
             WHERE context = 'user' AND vartype = 'bool' AND name !~ 'transaction_|^debug_|^trace_' \
             UNION ALL SELECT unnest(ARRAY[ \
                 'gin_fuzzy_search_limit = 1', 'constraint_exclusion = on', 'bytea_output = escape', \
                 'extra_float_digits = -15', 'datestyle = german', 'intervalstyle = sql_standard', \
                 'client_encoding = sjis', 'backslash_quote = off', 'search_path = pg_temp']) \
         LOOP EXECUTE format('ALTER DATABASE %I SET %s', current_database(), change); END LOOP; \
     END $$",
];

const ON_SQLITE: &[&str] = &[
    DEPOSITS_WITH_A_SEAT,
    "INSERT INTO report_cursor SELECT version, generation, 0, x'', 0, 0 FROM report_cursor",
    "INSERT INTO tlog_head SELECT 0, 0, root, NULL FROM tlog_head",
    "INSERT INTO tlog_leaves SELECT (SELECT max(n) + 1 FROM tlog_leaves), leaf FROM tlog_leaves \
     WHERE instr(leaf, :HAND) > 0",
    "PRAGMA legacy_alter_table = ON; ALTER TABLE report_rake RENAME TO hidden; \
     CREATE VIEW report_rake AS SELECT * FROM hidden",
    // The index lacks the payments of one player, but its definition says that it has them all.
    "DROP INDEX payments_by_time; \
     CREATE INDEX payments_by_time ON wallet_records (stored_at, player, seq) WHERE seat IS NULL AND player <> 'ann'; \
     PRAGMA writable_schema = ON; \
     UPDATE sqlite_schema SET sql = replace(sql, ' AND player <> ''ann''', '') WHERE name = 'payments_by_time'",
    "CREATE TRIGGER more AFTER UPDATE ON report_cursor BEGIN UPDATE report_rake SET rake = 0; END",
];

pub async fn named_alterations(owner: &mut Owner, room: &Room) -> Vec<Alteration> {
    let (own, declarations) = if owner.is_postgres() {
        (ON_POSTGRES, false_declarations::ON_POSTGRES)
    } else {
        (ON_SQLITE, false_declarations::ON_SQLITE)
    };
    let scripts = ON_BOTH_STORES.iter().chain(own).chain(declarations.iter().map(|(sql, _)| sql));
    let (hand, month) = (owner.id_sql(&room.hands[0].1), owner.duration_sql(30 * DAY));
    let expand =
        |sql: &&str| sql.replace(":HAND", &hand).replace(":MONTH", &month).replace(":SEAT", DEPOSITS_WITH_A_SEAT);

    let scripts = scripts.map(expand).chain(drop_each_unique_index(owner).await).map(Alteration::Script);
    scripts.chain([Alteration::BackdatedDeposit, Alteration::BackdatedSettlement]).collect()
}

async fn drop_each_unique_index(owner: &mut Owner) -> Vec<String> {
    let mut scripts = Vec::new();
    if owner.is_postgres() {
        let indexes = "SELECT relname::text FROM pg_index JOIN pg_class ON oid = indexrelid \
                       WHERE indisunique AND relnamespace = 'public'::regnamespace AND NOT relispartition ORDER BY 1";
        for index in owner.rows(indexes).await.concat() {
            scripts.push(drop_postgres_index_sql(owner, &index).await);
        }
        return scripts;
    }

    // The alterations of rows drop the primary keys, because those refuse an exact copy.
    let indexes = "SELECT list.name, info.name, origin \
                   FROM sqlite_schema AS list, pragma_index_list(list.name) AS info \
                   WHERE list.type = 'table' AND \"unique\" AND origin <> 'pk' ORDER BY 2";
    let without_unique = |definition: &str| {
        let (before, rest) = definition.split_once(", UNIQUE (").expect("a constraint");
        [before, rest.split_once(')').expect("its end").1].concat()
    };
    for index in owner.rows(indexes).await {
        scripts.push(match index[2].as_str() {
            "c" => format!("DROP INDEX {}", index[1]),
            _ => owner.rebuild_sql(&index[0], without_unique).await,
        });
    }
    scripts
}
