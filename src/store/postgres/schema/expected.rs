//! The schema that the migrations create. A migration that adds a table, a column or a unique key must add it here.

/// The tables that are partitioned by month.
pub(super) const PARTITIONED_TABLES: [&str; 3] = ["hand_players", "hand_records", "hands"];

/// Each table with its columns. A column is NOT NULL unless it ends with `?`.
pub(super) const TABLES: &[(&str, &str)] = &[
    (
        "_sqlx_migrations",
        "version bigint, description text, installed_on timestamptz, success boolean, checksum bytea, \
         execution_time bigint",
    ),
    ("deck_keys", "key_id bytea, retired boolean"),
    ("hand_players", "hand uuid, put_in bigint, won bigint, rake bigint, ended bigint, seat smallint, player text"),
    ("hand_records", "hand uuid, stored_at timestamptz, seq integer, hash bytea, bytes bytea"),
    ("hands", "hand uuid, table_id uuid, number integer, key_id bytea, sealed bytea"),
    ("pending_suspensions", "id text, player text"),
    ("platform_lease", "only_row bigint, renewed_at bigint?, unbroken_since bigint?"),
    ("report_cursor", "version bigint, generation bigint, size bigint, root bytea, unreadable bigint, only_row bigint"),
    (
        "report_hands",
        "n bigint, at bigint, table_seq bigint, number bigint, table_id bytea, hand bytea, \
         currency text COLLATE \"C\", facts bytea",
    ),
    ("report_openings", "n bigint, table_seq bigint, table_id bytea"),
    (
        "report_rake",
        "currency text COLLATE \"C\", kind bigint, is_day boolean, start bigint, name text COLLATE \"C\", \
         rake bigint, hands bigint",
    ),
    (
        "report_seats",
        "currency text COLLATE \"C\", player text COLLATE \"C\", n bigint, at bigint, table_id bytea, \
         table_seq bigint, kind bigint, chips bigint",
    ),
    (
        "report_totals",
        "currency text COLLATE \"C\", player text COLLATE \"C\", span bigint, start bigint, figure bigint, \
         billions bigint, units bigint, entries bigint",
    ),
    (
        "staff_records",
        "number bigint, stored_at timestamptz, kind text, subject text, reason text, caller text, request_id text, \
         request_hash bytea, case_id text, case_kind text?",
    ),
    ("stamps", "xid bigint, database_oid bigint, server_start bigint, address text?, lost text?, released_at bigint?"),
    (
        "table_records",
        "table_id uuid, stored_at timestamptz, seq integer, actor text, request_id text, hash bytea, bytes bytea",
    ),
    (
        "tables",
        "id uuid, created_at timestamptz, seq integer, hash bytea, small_bet bigint, seat_count smallint, \
         closed boolean, deal_after integer?, leaving boolean, hands integer, hand uuid?, hand_open boolean, \
         wake_after integer, last_hash bytea?, \
         p1 text?, p2 text?, p3 text?, p4 text?, p5 text?, p6 text?, p7 text?, p8 text?, \
         s1 bigint, s2 bigint, s3 bigint, s4 bigint, s5 bigint, s6 bigint, s7 bigint, s8 bigint, \
         rake bigint, bank bigint, currency text, frees_seats boolean, guests text?",
    ),
    ("tlog_hashes", "n bigint, level smallint, hash bytea"),
    ("tlog_head", "one boolean, size bigint, root bytea, checkpoint text?"),
    ("tlog_leaves", "n bigint, leaf bytea"),
    ("tlog_queue", "id bigint, leaf bytea"),
    (
        "tournament_clocks",
        "currency text, start_time bigint, version bigint, pause_time bigint?, paused_for bigint, alive_at bigint?, \
         copied bigint, play_stop bigint",
    ),
    (
        "wallet_records",
        "player text, stored_at timestamptz, amount bigint, seq integer, seat smallint?, table_id uuid?, \
         table_seq integer?, actor text, request_id text, hash bytea, bytes bytea, purpose smallint?",
    ),
    ("wallets", "player text, seq integer, hash bytea, balance bigint"),
    (
        "webhooks",
        "name text, size bigint, root bytea, post_end bigint?, failures bigint, holder bytea?, \
         not_before timestamptz?, behind_since timestamptz?",
    ),
];

pub(super) const KEYS: &[Key] = &[
    primary("_sqlx_migrations", "version"),
    primary("deck_keys", "key_id"),
    primary("hand_players", "hand, seat"),
    primary("hand_records", "hand, seq"),
    primary("hands", "hand"),
    primary("pending_suspensions", "id"),
    primary("platform_lease", "only_row"),
    primary("report_cursor", "only_row"),
    primary("report_hands", "n"),
    primary("report_openings", "n"),
    primary("report_rake", "currency, kind, is_day, start, name"),
    primary("report_seats", "currency, player, n"),
    primary("report_totals", "currency, player, span, start, figure"),
    primary("staff_records", "number"),
    primary("table_records", "table_id, seq"),
    primary("tables", "id"),
    primary("tlog_hashes", "level, n"),
    primary("tlog_head", "one"),
    primary("tlog_leaves", "n"),
    primary("tlog_queue", "id"),
    primary("tournament_clocks", "currency, start_time"),
    primary("wallet_records", "player, seq"),
    primary("wallets", "player"),
    primary("webhooks", "name"),
    unique("staff_requests", "staff_records", "subject, request_id"),
    unique("table_requests", "table_records", "table_id, actor, request_id"),
    unique("table_transfers", "wallet_records", "table_id, table_seq"),
    Key {
        predicate: Some("(table_id IS NULL)"),
        ..unique("wallet_requests", "wallet_records", "player, actor, request_id")
    },
];

/// The functions that readers call, as `functions.sql` prints them. Postgres 15 to 18 print the same text.
pub(super) const FUNCTIONS: [(&str, &str); 2] = [
    (
        "razz_first_id",
        "(t timestamp with time zone) RETURNS uuid RETURN ((lpad(to_hex(((EXTRACT(epoch FROM t) * \
         (1000)::numeric))::bigint), 12, '0'::text) || repeat('0'::text, 20)))::uuid",
    ),
    ("razz_leaf_key", "(leaf bytea) RETURNS bytea RETURN SUBSTRING(leaf FROM 1 FOR (10 + get_byte(leaf, 1)))"),
];

pub(super) struct Key {
    /// The name that the migrations give a unique index. `None` for a primary key.
    pub unique_name: Option<&'static str>,
    pub table: &'static str,
    pub columns: &'static str,
    /// The condition of a partial index, as Postgres prints it.
    pub predicate: Option<&'static str>,
}

const fn primary(table: &'static str, columns: &'static str) -> Key {
    Key { unique_name: None, table, columns, predicate: None }
}

const fn unique(name: &'static str, table: &'static str, columns: &'static str) -> Key {
    Key { unique_name: Some(name), table, columns, predicate: None }
}

impl Key {
    pub fn index_name(&self) -> String {
        self.unique_name.map_or_else(|| format!("{}_pkey", self.table), str::to_owned)
    }
}

pub(super) struct Column {
    pub name: &'static str,
    /// The type and the collation, as `columns.sql` prints them.
    pub definition: String,
    pub is_nullable: bool,
}

/// Parses the columns of an entry of [`TABLES`].
pub(super) fn parse_columns(list: &'static str) -> impl Iterator<Item = Column> {
    list.split(", ").filter_map(|column| column.split_once(' ')).map(|(name, definition)| Column {
        name,
        definition: definition.trim_end_matches('?').replace("timestamptz", "timestamp with time zone"),
        is_nullable: definition.ends_with('?'),
    })
}

pub(in crate::store::postgres) fn table_names() -> Vec<&'static str> {
    TABLES.iter().map(|(name, _)| *name).collect()
}
