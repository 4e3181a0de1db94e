//! Simulates a dishonest house that signs any records. It plays honest hands with the engine, and a test can then rig
//! their records and still get a valid hash chain, valid card proofs and a signed log.

use std::sync::Arc;

use prost::Message;
use razz_dealer::internal::engine::{
    Clock, Command, DeckOrigin, Event, Hand, Micros, Opening, RecordedDeck, Seat, Table, TableEvent, Viewer, decide,
};
use razz_dealer::internal::evidence::tree::inclusion_ranges;
use razz_dealer::internal::evidence::{Checkpoint, Evidence, Frontier, Inclusion, Leaf, Signer, Subject, verdict_name};
use razz_dealer::internal::fairness::{Commitment, DeckSecret, HandRef, OpenedDeck, OpenedFrom, SaltsKey, Seed};
use razz_dealer::internal::lab::players::Dice;
use razz_dealer::internal::ledger::{HandId, TableId};
use razz_dealer::internal::record::{ChainedRecord, HandRecord, HandStart, Hash, OpenDeck, Origin, Proof, Stream, Tip};
use razz_dealer::pb::record as pb;

use crate::{engine_hands, random_tables};

/// The ID that all forged hands share.
pub const HAND: HandId = HandId([1; 16]);
const TABLE: TableId = TableId([9; 16]);

/// Returns the key with which the forger signs its log.
pub fn signer() -> Signer {
    Signer::new("poker.example/razz/1", &[3; 32]).expect("a key")
}

/// Verifies an evidence file against the forger's key, and returns the first word of the verdict.
pub fn verdict(file: impl Into<Vec<u8>>) -> &'static str {
    verdict_name(file.into(), &[signer().verifier().clone()])
}

pub fn chain_records(hand: HandId, records: &[Vec<u8>]) -> Vec<ChainedRecord> {
    let next = |tip: &mut Tip, bytes: &Vec<u8>| {
        let sealed = ChainedRecord::next(&Stream::Hand(hand), *tip, bytes.clone());
        *tip = sealed.tip();
        Some(sealed)
    };
    records.iter().scan(Tip::default(), next).collect()
}

/// Encodes the log leaf for a hand's records, even if the records are invalid.
pub fn encode_leaf(hand: HandId, records: &[Vec<u8>]) -> Vec<u8> {
    let first = records.first().and_then(|bytes| pb::HandRecord::decode(&bytes[..]).ok()).unwrap_or_default();
    let table = first.start.and_then(|start| start.table_id.try_into().ok()).map_or(TABLE, TableId);
    let number = match first.events.first().and_then(|event| event.kind.as_ref()) {
        Some(pb::hand_event::Kind::HandOpened(opened)) => opened.number,
        _ => 1,
    };
    let hash = chain_records(hand, records).last().map_or_default(|last| last.hash);
    Leaf { subject: Subject::Hand { table, number, hand }, hash }.encode()
}

/// Returns a signed inclusion proof for the leaf at `index` in a log of `leaves`.
pub fn inclusion_proof(leaves: &[Vec<u8>], index: usize, signer: Signer) -> String {
    let head = |range: std::ops::Range<u64>| {
        let mut tree = Frontier::default();
        for (_, leaf) in (0..).zip(leaves).filter(|(index, _)| range.contains(index)) {
            tree.push(leaf);
        }
        tree.head()
    };
    let index = index as u64;
    let size = leaves.len() as u64;
    let path = inclusion_ranges(index, size).into_iter().map(|range| head(range).root).collect();
    let note = Checkpoint::sign(head(0..size), &[signer]).expect("a key");
    Inclusion::new(index, path, &note).expect("a checkpoint").to_string()
}

/// Builds signed evidence for arbitrary records, without hidden cards. The log also contains four unrelated leaves.
pub fn signed_evidence(hand: HandId, records: Vec<Vec<u8>>) -> Evidence {
    let mut leaves = vec![b"another leaf".to_vec(); 5];
    leaves[2] = encode_leaf(hand, &records);
    let ended = inclusion_proof(&leaves, 2, signer());
    Evidence { hand, player: None, records, ended, cards: vec![], sealed_cards: None, sealed_paths: vec![], deck: None }
}

/// The records and deck of a hand, which a test can modify before they are signed.
#[derive(Clone)]
pub struct ForgedHand {
    pub secret: DeckSecret,
    pub records: Vec<HandRecord>,
}

impl ForgedHand {
    /// Plays an honest hand with random rules. The hand may have a clock, a scripted deck, rules revision 1 or a
    /// separate settlement record, and it may be voided. Returns `None` if too few players have chips.
    pub fn random(index: u64) -> Option<ForgedHand> {
        let dice = &mut Dice::new(3001, index);
        let mut table = random_tables::table(dice);
        let style = random_tables::play_style(dice);
        let mut key = [7; 32];
        key[..8].copy_from_slice(&index.to_be_bytes());
        let (secret, origin) = if dice.chance(50) {
            (DeckSecret::Seed(Seed::new(key)), DeckOrigin::OsEntropy)
        } else {
            (
                DeckSecret::Script { deck: random_tables::deck(3001, index), salts: SaltsKey::new(key) },
                DeckOrigin::Scripted,
            )
        };
        let deck = secret.dealt().deck;
        if dice.chance(50) {
            let mut settings = table.state().settings.clone();
            settings.hand.clock = Clock { time_to_act_ms: 10_000, time_bank_ms: 60_000, reconnect_ms: 0 };
            table.apply(&TableEvent::SettingsChanged(settings), random_tables::NOW).expect("settings");
        }
        let mut forged = ForgedHand { secret, records: Vec::new() };
        let mut events = table.deal(1, &deck, RecordedDeck { origin, root: [0; 32] }).ok()?;
        loop {
            if events.len() > 1 && matches!(events.last(), Some(Event::HandSettled { .. })) && dice.chance(30) {
                events.pop();
            }
            for event in &events {
                table.apply_to_hand(event).expect("what was decided");
            }
            forged.records.push(record(events));
            let Some(next) = next_events(&table, &forged.secret, &style, dice) else { break };
            events = next;
        }
        forged.records[0].start =
            Some(HandStart { table: TABLE, table_tip: Tip::default(), previous_hand: Hash::default() });
        forged.opening().rules_revision = 1 + u32::from(dice.chance(70));
        forged.write_proofs();
        Some(forged)
    }

    /// Iterates over the honest hands of the first 5,000 seeds. The limit makes a search for a matching hand fail
    /// rather than hang.
    pub fn random_hands() -> impl Iterator<Item = ForgedHand> {
        (0..5_000).filter_map(ForgedHand::random)
    }

    pub fn opening(&mut self) -> &mut Opening {
        let Event::HandOpened(opening) = &mut self.records[0].events[0] else { panic!("it opens the hand") };
        Arc::make_mut(opening)
    }

    pub fn events(&mut self) -> impl Iterator<Item = &mut Event> {
        self.records.iter_mut().flat_map(|record| &mut record.events)
    }

    pub fn commitment(&self) -> Commitment {
        self.secret.dealt().commit(HandRef(HAND.0))
    }

    /// Fills in the deck root and the card proofs that a real dealer would record for the current events.
    pub fn write_proofs(&mut self) {
        let commitment = self.commitment();
        let deck = self.secret.dealt();
        self.opening().bond.root = commitment.root().0;
        let opens = self.opening().settings.open_decks;
        let mut revealed = Vec::new();
        let mut is_over = false;
        let mut hand = Hand::default();
        for record in &mut self.records {
            let positions: Vec<u8> = record.revealed().iter().map(|(position, _)| *position).collect();
            record.proof = Proof { salts: deck.salts(&positions), ..Proof::default() };
            revealed.extend(positions);
            revealed.sort_unstable();
            // The engine may reject the events of a rigged record.
            let applies = record.events.iter().all(|event| hand.apply(event).is_ok());
            let ends = (applies && hand.is_played_out())
                || record.events.iter().any(|it| matches!(it, Event::PotAwarded(_) | Event::HandVoided { .. }));
            if ends && !std::mem::replace(&mut is_over, true) {
                record.proof.nodes = commitment.multiproof(&revealed).map_or_default(|proof| proof.nodes);
            }
            if opens && matches!(record.events.last(), Some(Event::HandSettled { .. })) {
                record.proof.deck = Some(open_deck(&self.secret));
            }
        }
    }

    /// Replays the events and returns the hand, or `None` if the engine rejects an event.
    pub fn replay(&self) -> Option<Hand> {
        let mut hand = Hand::default();
        let mut events = self.records.iter().flat_map(|record| &record.events);
        events.try_for_each(|event| hand.apply(event)).ok().map(|()| hand)
    }

    /// Builds the signed evidence for `viewer`. If the viewer is a player, the events must replay without error.
    pub fn evidence(&self, viewer: &Viewer) -> Evidence {
        let mut evidence = signed_evidence(HAND, self.records.iter().map(HandRecord::encode).collect());
        match viewer {
            Viewer::Public => {}
            Viewer::Player(player) => {
                let hand = self.replay().expect("a hand");
                let commitment = self.commitment();
                let hidden = hand.visible(viewer).into_iter().filter(|&it| hand.revealed().all(|open| open != it));
                evidence.cards = hidden.map(|position| commitment.card_proof(position).expect("a card")).collect();
                evidence.player = Some(player.clone());
            }
            Viewer::Auditor => {
                let from = match &self.secret {
                    DeckSecret::Seed(seed) => OpenedFrom::Seed(seed.clone()),
                    DeckSecret::Script { salts, .. } => OpenedFrom::Script { salts: salts.clone() },
                };
                evidence.deck = Some(OpenedDeck { order: self.secret.dealt().deck.order().to_vec(), from });
            }
        }
        evidence
    }

    pub fn json(&self, viewer: &Viewer) -> String {
        self.evidence(viewer).to_json(self.commitment().root())
    }
}

/// Returns the `Viewer` for the player in `seat`.
pub fn viewer_in_seat(seat: Seat) -> Viewer {
    Viewer::Player(random_tables::player(seat))
}

pub fn open_deck(secret: &DeckSecret) -> OpenDeck {
    match secret {
        DeckSecret::Seed(seed) => OpenDeck::Seed(*seed.bytes()),
        DeckSecret::Script { deck, salts } => {
            OpenDeck::Script { order: deck.order().to_vec(), salts_key: *salts.bytes() }
        }
    }
}

pub fn record(events: Vec<Event>) -> HandRecord {
    let is_clock_event = |event: &Event| matches!(event, Event::TimedOut { .. } | Event::ClockRestarted { .. });
    let actor = if events.iter().any(is_clock_event) { "dealer" } else { "platform" }.into();
    let origin = Origin { at: Micros(1_797_516_303_000_000), actor, ..Origin::default() };
    HandRecord { origin, start: None, events, proof: Proof::default() }
}

/// Picks a random command and returns its events, or `None` if the hand has ended.
fn next_events(
    table: &Table,
    secret: &DeckSecret,
    style: &random_tables::PlayStyle,
    dice: &mut Dice,
) -> Option<Vec<Event>> {
    let hand = table.hand();
    let timed = hand.waits_for().filter(|_| hand.opening().settings.clock.is_on());
    let command = match engine_hands::random_command(table, style, dice)? {
        Command::Settle if dice.chance(5) => Command::Void { reason: "too late".into() },
        _ if dice.below(1000) < style.voids => Command::Void { reason: "a test".into() },
        _ if timed.is_some() && dice.chance(3) => Command::RestartClock,
        command => command,
    };
    let mut events = decide(hand, &secret.dealt().deck, &command).expect("a legal command");
    if let Some(Event::TimedOut { away, .. }) = events.first_mut() {
        *away = dice.chance(30);
    }
    let is_turn = matches!(command, Command::Act { .. } | Command::TimeOut);
    if let Some(seat) = timed.filter(|_| is_turn && dice.chance(10)) {
        events.insert(0, Event::TimeBankUsed { seat, millis: 100 });
    }
    Some(events)
}
