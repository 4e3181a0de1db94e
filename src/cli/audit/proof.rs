//! `razz-dealer proof`: writes proofs of a hand's cards to files, for `verify` or another verifier.

use std::path::{Path, PathBuf};

use anyhow::Context;
use serde_json::{Value, json};
use uuid::Uuid;

use super::source::warn_if_not_dealt_in;
use super::verify::FORMAT;
use crate::cli::args::access::AccessArgs;
use crate::cli::args::database;
use crate::cli::exit::{CLEAN, FINDING};
use crate::client::{Address, Client};
use crate::config::{DatabaseUrl, PostgresConfig};
use crate::fairness::{Multiproof, OpenedDeck, OpenedFrom, Revealed};
use crate::ledger::{HandId, TableId};
use crate::os::files::{self, AtomicFile, PRIVATE_MODE};
use crate::pb;
use crate::replay::HandCards;
use crate::store::{Store, months};
use crate::text::escape_for_terminal;
use crate::world::World;

/// Options of `proof`.
#[derive(Clone, Debug, clap::Args)]
#[command(group = clap::ArgGroup::new("source").required(true).args(["connect", "database"]))]
#[command(group = clap::ArgGroup::new("which").required(true).args(["hand", "table"]))]
pub struct ProofArgs {
    /// The address of a service, such as `localhost:50051`. The service provides proofs of all cards that the viewer
    /// may see.
    #[arg(long, value_name = "HOST:PORT")]
    pub connect: Option<Address>,
    /// TLS and authentication options for the service.
    #[command(flatten)]
    pub access: AccessArgs,
    /// The URL of a database to read instead of a service. This provides proofs of the public cards only, and needs no
    /// key.
    #[arg(long, value_name = "URL", conflicts_with_all = ["player", "deck"])]
    pub database: Option<String>,
    /// Postgres connection options.
    #[command(flatten)]
    pub postgres: PostgresConfig,
    /// The ID of the hand.
    #[arg(long, value_name = "ID")]
    pub hand: Option<Uuid>,
    /// Use the latest hand of the table with this ID.
    #[arg(long, value_name = "ID")]
    pub table: Option<Uuid>,
    /// Use the table's hand with this number instead of the latest. Requires --database.
    #[arg(long, value_name = "N", requires = "table", conflicts_with = "connect")]
    pub number: Option<u64>,
    /// Include the cards that this player may see. By default, only public cards are proved.
    #[arg(long, value_name = "ID", conflicts_with = "deck")]
    pub player: Option<String>,
    /// Open the whole deck for an audit. The auditor and the reason are recorded.
    #[arg(long, requires = "auditor", requires = "reason")]
    pub deck: bool,
    /// The ID of the auditor who opens the deck.
    #[arg(long, value_name = "ID", requires = "deck")]
    pub auditor: Option<String>,
    /// The reason for the audit.
    #[arg(long, value_name = "TEXT", requires = "deck")]
    pub reason: Option<String>,
    /// The folder to write the proof files to. Existing files are not overwritten.
    #[arg(long, value_name = "DIR")]
    pub out: PathBuf,
}

/// The fields that all proofs of a hand have in common.
struct ProofHeader {
    hand: String,
    root: Vec<u8>,
}

impl ProofHeader {
    fn new(hand: Uuid, root: &[u8]) -> ProofHeader {
        say!("root {}", hex::encode(root));
        ProofHeader { hand: hand.to_string(), root: root.to_vec() }
    }

    fn build_proof(&self, kind: &str, rest: Value) -> Value {
        let mut proof = json!({
            "format": FORMAT,
            "kind": kind,
            "hand_id": self.hand,
            "root": hex::encode(&self.root),
        });
        if let (Value::Object(all), Value::Object(rest)) = (&mut proof, rest) {
            all.extend(rest);
        }
        proof
    }
}

/// Writes all available proofs.
///
/// # Errors
/// If the service or the database is unreachable or refuses the request, or if a file cannot be written.
pub async fn run(args: &ProofArgs) -> anyhow::Result<u8> {
    let proofs = match (&args.connect, &args.database) {
        (Some(address), _) if args.deck => Some(open_deck_for_proof(args, address).await?),
        (Some(address), _) => proofs_from_service(args, address).await?,
        (None, Some(url)) => proofs_from_database(args, url).await?,
        (None, None) => anyhow::bail!("no source was specified: use --connect or --database"),
    };
    let Some(proofs) = proofs else {
        say!("there are no proofs: the hand has no cards, because it waits for cuts or was voided during that wait");
        return Ok(FINDING);
    };

    files::create_folders(&args.out).with_context(|| format!("folder {}", args.out.display()))?;
    // Check all paths before writing any file, so that a name clash does not leave a partial set of proofs.
    proofs.iter().try_for_each(|(name, _)| ensure_new_file(&args.out.join(name)))?;

    let pending_files = proofs.iter().map(|(name, proof)| stage_proof_file(&args.out.join(name), proof));
    for pending in pending_files.collect::<anyhow::Result<Vec<_>>>()? {
        let path = pending.path().display().to_string();
        pending.publish().with_context(|| format!("file {path}"))?;
        say!("{}", escape_for_terminal(&path));
    }

    if proofs.is_empty() {
        say!("there are no proofs: the hand is not finished, or it was voided without its key");
        return Ok(FINDING);
    }
    Ok(CLEAN)
}

type Proofs = Vec<(String, Value)>;

/// Builds the proofs from the hand's records alone. Returns `None` if no card was dealt.
async fn proofs_from_database(args: &ProofArgs, url: &str) -> anyhow::Result<Option<Proofs>> {
    let url = DatabaseUrl::parse(url)?;
    let store = database::open(&url, &args.postgres, database::Mode::Read).await?;
    let found = load_hand(args, &*store).await;
    store.close().await;
    let (id, cards) = found.with_context(|| format!("database {url}"))?;
    let header = ProofHeader::new(Uuid::from_bytes(id.0), &cards.bond.root);
    let hand = cards.proof().map(|proof| ("hand.json".to_owned(), hand_proof_json(&header, &proof)));
    let deck = cards.opened_deck().map(|deck| ("deck.json".to_owned(), deck_proof_json(&header, &deck)));
    Ok(cards.has_cards().then(|| hand.into_iter().chain(deck).collect()))
}

/// Loads the requested hand from the store.
async fn load_hand(args: &ProofArgs, store: &dyn Store) -> anyhow::Result<(HandId, HandCards)> {
    let id = match (args.hand, args.table.map(|table| TableId(table.into_bytes())), args.number) {
        (Some(hand), ..) => Some(HandId(hand.into_bytes())),
        (None, Some(table), Some(number)) => store.hand_id(table, number).await?,
        (None, Some(table), None) => store.table(table).await?.and_then(|table| table.latest).map(|latest| latest.id),
        (None, None, _) => None,
    };
    let Some(id) = id else {
        months::check_partitions_exist(store, months::ALL_HANDS).await.context("the hand was not found")?;
        anyhow::bail!("there is no such hand");
    };
    let hand = months::find_hand(store, id).await?.with_context(|| format!("there is no hand {id}"))?;
    Ok((id, HandCards::of(id, &hand.records)?))
}

/// Returns the ID of the requested hand. With `--table`, asks the service for the table's latest hand.
async fn resolve_hand_id(args: &ProofArgs, client: &mut Client) -> anyhow::Result<Uuid> {
    let Some(table) = args.table else { return args.hand.context("no hand was specified: use --hand or --table") };
    let request = pb::GetTableRequest { table_id: table.to_string(), as_player: String::new() };
    let found = client.tables.get_table(request).await?.into_inner().table.unwrap_or_default();
    match found.hand {
        Some(hand) => Ok(hand.hand_id.parse()?),
        None if found.next_hand_number > 1 => anyhow::bail!(
            "the last hand of table {table} is not available: run `razz-dealer reconcile` to check for lost records"
        ),
        None => anyhow::bail!("table {table} has no hand yet"),
    }
}

/// Builds the proof file for a deck whose opening is part of the hand's records.
fn deck_proof_json(header: &ProofHeader, deck: &OpenedDeck) -> Value {
    let order: Vec<String> = deck.order.iter().map(ToString::to_string).collect();
    let rest = match &deck.from {
        OpenedFrom::Script { salts } => json!({ "order": order, "salts_key": hex::encode(salts.bytes()) }),
        OpenedFrom::Seed(seed) => json!({ "order": order, "seed": hex::encode(seed.bytes()) }),
    };
    header.build_proof("deck", rest)
}

fn hand_proof_json(header: &ProofHeader, proof: &Multiproof) -> Value {
    let card = |shown: &Revealed| {
        let card = shown.card.to_string();
        let salt = hex::encode(shown.salt);
        json!({ "position": shown.position, "card": card, "salt": salt })
    };
    let nodes: Vec<String> = proof.nodes.iter().map(hex::encode).collect();
    header.build_proof("hand", json!({ "cards": proof.cards.iter().map(card).collect::<Vec<_>>(), "nodes": nodes }))
}

/// Fetches the proofs of the cards that the viewer may see. Returns `None` if no card was dealt.
async fn proofs_from_service(args: &ProofArgs, address: &Address) -> anyhow::Result<Option<Proofs>> {
    let as_player = args.player.clone().unwrap_or_default();
    let mut client = args.access.connect(address).await?;
    let hand = resolve_hand_id(args, &mut client).await?;
    let request = pb::GetCardProofsRequest { hand_id: hand.to_string(), as_player };
    let response = client.fairness.get_card_proofs(request).await?.into_inner();
    if let Some(player) = &args.player {
        let request = pb::GetHandRequest { hand_id: hand.to_string(), as_player: String::new() };
        if let Some(view) = client.dealer.get_hand(request).await.ok().and_then(|it| it.into_inner().hand) {
            warn_if_not_dealt_in(&view, player);
        }
    }

    let header = ProofHeader::new(hand, &response.commitment.unwrap_or_default().deck_root);
    let mut proofs = Proofs::new();
    for card in response.cards.iter().filter(|card| !card.card.is_empty()) {
        let rest = json!({
            "position": card.position,
            "card": card.card,
            "salt": hex::encode(&card.salt),
            "path": encode_nodes(&card.path),
        });
        proofs.push((format!("card-{}.json", card.position), header.build_proof("card", rest)));
    }
    Ok((!response.cards.is_empty()).then_some(proofs))
}

/// Opens the whole deck for an audit, and returns its proof.
async fn open_deck_for_proof(args: &ProofArgs, address: &Address) -> anyhow::Result<Proofs> {
    // Check the output path before opening the deck, because an opening is recorded permanently.
    ensure_new_file(&args.out.join("deck.json"))?;

    let nonce: [u8; 16] = World::system().random()?;
    let mut client = args.access.connect(address).await?;
    let hand = resolve_hand_id(args, &mut client).await?;
    let request = pb::OpenDeckRequest {
        quiet: false,
        hand_id: hand.to_string(),
        opened_by: args.auditor.clone().unwrap_or_default(),
        reason: args.reason.clone().unwrap_or_default(),
        request_id: format!("proof-{}", hex::encode(nonce)),
    };
    let response = client.audits.open_deck(request).await?.into_inner();

    let commitment = response.commitment.unwrap_or_default();
    let order = response.deck;
    let header = ProofHeader::new(hand, &commitment.deck_root);
    anyhow::ensure!(
        !commitment.seed.is_empty(),
        "the deck was not shuffled but scripted, so there is no seed to check"
    );

    let rest = json!({ "order": order, "seed": hex::encode(commitment.seed) });
    Ok(vec![("deck.json".to_owned(), header.build_proof("deck", rest))])
}

fn encode_nodes(nodes: &[Vec<u8>]) -> Vec<String> {
    nodes.iter().map(hex::encode).collect()
}

fn ensure_new_file(path: &Path) -> anyhow::Result<()> {
    anyhow::ensure!(!path.exists(), "file {} already exists, and will not be overwritten", path.display());
    Ok(())
}

fn stage_proof_file(path: &Path, proof: &Value) -> anyhow::Result<AtomicFile> {
    // Make the file private, because a proof may contain hidden cards.
    AtomicFile::with_contents(path, PRIVATE_MODE, format!("{proof:#}\n").as_bytes())
        .with_context(|| format!("file {}", path.display()))
}
