//! A witness for the signed log, which collects the checkpoints that dealers publish while a test disrupts them. At the
//! end, it reads the database with SQL, and compares the checkpoints with the leaves and the leaves with the records.

use std::collections::BTreeSet;
use std::fs::OpenOptions;
use std::io::Write;
use std::net::SocketAddr;
use std::path::Path;
use std::sync::{Arc, LazyLock, Mutex};
use std::time::Duration;

use razz_dealer::internal::client::Client;
use razz_dealer::internal::evidence::{Checkpoint, Frontier, Head, Leaf, Signer, Subject};
use razz_dealer::internal::store::Store;
use razz_dealer::internal::tlog::Log;
use razz_dealer::pb;
use sqlx::{AssertSqlSafe, Connection, PgConnection, SqliteConnection};
use tokio::task::JoinSet;

/// The key that signs the log in tests.
pub static KEY: LazyLock<Signer> = LazyLock::new(|| Signer::new("test.example/razz/1", &[7; 32]).expect("a key"));

/// Writes [`KEY`] to `key_file`, and starts the signed log with that key.
pub async fn start_log(store: Arc<dyn Store>, key_file: &Path) {
    let mut options = OpenOptions::new();
    #[cfg(unix)]
    std::os::unix::fs::OpenOptionsExt::mode(&mut options, 0o600);
    let mut file = options.write(true).create_new(true).open(key_file).expect("a new file");
    writeln!(file, "{}", *KEY.to_secret_text()).expect("written");
    assert_eq!(Log::new(Arc::clone(&store), vec![KEY.clone()]).sign_first_checkpoint().await, Ok(true));
    store.close().await;
}

/// The contents of a leaf: its type letter, the table ID in hexadecimal or the player, the hand or sequence number, and
/// the hash.
type LeafContents = (String, String, i64, Vec<u8>);

/// The query for the expected contents of every leaf. `ID(x)` is a placeholder for formatting a UUID as hexadecimal.
const EXPECTED_LEAVES: &str = "\
    SELECT 'T', ID(table_id), CAST(seq AS bigint), hash FROM table_records \
    UNION ALL SELECT 'W', player, seq, hash FROM wallet_records \
    UNION ALL SELECT 'E', ID(table_id), number, \
        (SELECT hash FROM hand_records WHERE hand_records.hand = hands.hand ORDER BY seq DESC LIMIT 1) \
    FROM hands WHERE hand IN (SELECT hand FROM hand_players)";
const LEAVES: &str = "SELECT leaf FROM tlog_leaves ORDER BY n";
const CHECKPOINT: &str = "SELECT checkpoint FROM tlog_head";

/// A snapshot of the signed log and the records, read from a database that has no writers.
pub struct LogSnapshot {
    expected: Vec<LeafContents>,
    leaves: Vec<Vec<u8>>,
    checkpoint: String,
}

macro_rules! snapshot {
    ($conn:ident, $id:literal) => {{
        let expected = AssertSqlSafe(EXPECTED_LEAVES.replace("ID(table_id)", $id));
        let snapshot = LogSnapshot {
            expected: sqlx::query_as(expected).fetch_all(&mut $conn).await.expect("the records"),
            leaves: sqlx::query_scalar(LEAVES).fetch_all(&mut $conn).await.expect("the leaves"),
            checkpoint: sqlx::query_scalar(CHECKPOINT).fetch_one(&mut $conn).await.expect("a checkpoint"),
        };
        $conn.close().await.expect("closed");
        snapshot
    }};
}

impl LogSnapshot {
    pub async fn from_sqlite(path: &Path) -> LogSnapshot {
        let mut conn = SqliteConnection::connect(&format!("sqlite:{}", path.display())).await.expect("the file");
        snapshot!(conn, "lower(hex(table_id))")
    }

    pub async fn from_postgres(url: &str) -> LogSnapshot {
        let mut conn = PgConnection::connect(url).await.expect("the server");
        snapshot!(conn, "encode(uuid_send(table_id), 'hex')")
    }

    /// Asserts that each table record, wallet record and finished hand has exactly one leaf, in stream order, and that
    /// all leaves are signed.
    pub fn assert_complete(&self) {
        let decode = |bytes: &Vec<u8>| {
            let Leaf { subject, hash } = Leaf::decode(bytes).expect("a leaf");
            let (letter, id, number) = match subject {
                Subject::Hand { table, number, .. } => ("E", hex::encode(table.0), number),
                Subject::Table { table, seq } => ("T", hex::encode(table.0), seq.0),
                Subject::Wallet { key: player, seq } => ("W", player.to_string(), seq.0),
            };
            (letter.to_owned(), id, i64::try_from(number).expect("a number"), hash.0.to_vec())
        };
        let (mut logged, mut stored): (Vec<LeafContents>, _) =
            (self.leaves.iter().map(decode).collect(), self.expected.clone());
        logged.sort_by(|one, other| (&one.0, &one.1).cmp(&(&other.0, &other.1)));
        stored.sort_unstable();
        assert_eq!(logged.iter().zip(&stored).find(|(leaf, record)| leaf != record), None);
        assert_eq!(logged.len(), stored.len(), "leaves and records");
        let head = verified_head(&self.checkpoint);
        assert_eq!(head.size, logged.len() as u64, "all leaves are signed");
        self.assert_extends(vec![head]);
    }

    fn assert_extends(&self, mut heads: Vec<Head>) {
        heads.sort_by_key(|head| head.size);
        let mut tree = Frontier::default();
        let mut leaves = self.leaves.iter();
        for head in heads {
            while tree.size() < head.size {
                tree.push(leaves.next().unwrap_or_else(|| panic!("{head:?} covers leaves that are lost")));
            }
            assert_eq!(tree.head(), head, "a checkpoint covers leaves that are lost");
        }
    }
}

fn verified_head(note: &str) -> Head {
    let checkpoint: Checkpoint = note.parse().expect("a checkpoint");
    checkpoint.verify([KEY.verifier()]).expect("a signature");
    checkpoint.head()
}

/// Polls dealers for their checkpoints until it is dropped. Errors are ignored, because a dealer may be down or too old
/// to support the call.
pub struct Witness {
    notes: Arc<Mutex<BTreeSet<String>>>,
    _tasks: JoinSet<()>,
}

impl Witness {
    pub fn start(dealers: &[SocketAddr]) -> Witness {
        let notes = Arc::<Mutex<BTreeSet<String>>>::default();
        let mut tasks = JoinSet::new();
        for &dealer in dealers {
            let mut client = Client::lazy(dealer);
            let notes = Arc::clone(&notes);
            tasks.spawn(async move {
                loop {
                    if let Ok(response) = client.log.get_checkpoint(pb::GetCheckpointRequest::default()).await {
                        notes.lock().expect("the notes").insert(response.into_inner().checkpoint);
                    }
                    tokio::time::sleep(Duration::from_millis(100)).await;
                }
            });
        }
        Witness { notes, _tasks: tasks }
    }

    /// Asserts that the log is complete, and that it extends every checkpoint that the witness has seen.
    pub fn assert_consistent(&self, snapshot: &LogSnapshot) {
        snapshot.assert_complete();
        let heads: Vec<Head> = self.notes.lock().expect("the notes").iter().map(|note| verified_head(note)).collect();
        assert!(heads.iter().any(|head| head.size > 0), "the witness has seen no checkpoint");
        println!("the log has {} leaves, and extends {} checkpoints", snapshot.leaves.len(), heads.len());
        snapshot.assert_extends(heads);
    }
}
