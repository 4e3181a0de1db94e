//! Golden records. Their bytes and hashes were computed from `record.proto` with `protoc --encode` and a short Python
//! script, independently of this crate.

use std::sync::Arc;

use razz_dealer::internal::engine::{
    CardKey, DealtIn, DeckOrigin, Departure, Event, FirstToShow, HeadsUpCap, HouseRules, LosingHands, MuckedHands,
    Occupant, OddChip, Opening, PerSeat, Preset, Rake, RecordedDeck, Settings, Stakes, SuitOrder, TableEvent,
    TableSettings, TableState,
};
use razz_dealer::internal::ledger::{HandId, Transfer, TransferKind};
use razz_dealer::internal::record::{
    HandRecord, HandStart, Hash, Micros, OpenDeck, Origin, Proof, Seq, Stream, TableRecord, Tip, WalletRecord,
};

use super::Record;
use super::random_play::{TABLE, chips, player, seat};

/// The expected encoding and hashes of a golden record, which must never change.
pub struct ExpectedEncoding {
    /// The bytes to store.
    pub bytes: &'static str,
    /// The record's hash as the first of its stream, and as record 258 after a hash of 32 bytes of 0x11.
    pub hashes: [&'static str; 2],
}

/// The first record of a hand.
const OPENING: ExpectedEncoding = ExpectedEncoding {
    bytes: "0801123c088080f9c0c1c48203120a706c6174666f726d2d311a03722d312220000102030405060708090a0b0c0d0e0f1011\
        12131415161718191a1b1c1d1e1f1a9d0182019901080710011a340a06080a10011802122408021001180120042802300338\
        024001480250025a0c080110141a04080210032001600518b0ea012001222e08011205616c69636518f40322200909090909\
        090909090909090909090909090909090909090909090909090909220908031203626f621814280132205a5a5a5a5a5a5a5a\
        5a5a5a5a5a5a5a5a5a5a5a5a5a5a5a5a5a5a5a5a5a5a5a5a3a590a10018f0001020370048005060708090a0b1082021a2011\
        1111111111111111111111111111111111111111111111111111111111111122202222222222222222222222222222222222\
        222222222222222222222222222222",
    hashes: [
        "9c2f358d87ac35dc0567d6fcae79b965f3808fc24e521ab7d817b8b3d6ff215f",
        "a1af1305196ea0a7181e2d3f730329055e1a15ba46c6dd1961b8eb9024e21f51",
    ],
};

/// A hand record that ends the play of the hand.
const ACTION: ExpectedEncoding = ExpectedEncoding {
    bytes: "0801123c088080f9c0c1c48203120a706c6174666f726d2d311a03722d312220000102030405060708090a0b0c0d0e0f1011\
        12131415161718191a1b1c1d1e1f1a080a060803101118311a04120208011a08220608021064180122105a5a5a5a5a5a5a5a\
        5a5a5a5a5a5a5a5a2a4001010101010101010101010101010101010101010101010101010101010101010202020202020202\
        02020202020202020202020202020202020202020202020232220a2003030303030303030303030303030303030303030303\
        03030303030303030303",
    hashes: [
        "27e0d61708dcf26b1df4a233017904f795ab8aad129993934d6802582a572da3",
        "f13f6e0cc3514a1d23a24d1abaaf118b83f0393453dd4b8951048b5473459de9",
    ],
};

/// A table record in which a player leaves.
const DEPARTURE: ExpectedEncoding = ExpectedEncoding {
    bytes: "0801123c088080f9c0c1c48203120a706c6174666f726d2d311a03722d312220000102030405060708090a0b0c0d0e0f1011\
        12131415161718191a1b1c1d1e1f1a0c2a0a08031203626f6218f40322ad010a4c0a095ac3bc7269636820311006186420e8\
        0728c0ee6d32340a06080a10011802122408021001180120042802300338024001480250025a0c080110141a040802100320\
        01600518b0ea012001122d08011205616c696365180122200909090909090909090909090909090909090909090909090909\
        090909090909180120808090bd90e6eb022a100a03636964101418c0fbbbc0c1c482032a110a03626f6210f403188080f9c0\
        c1c48203",
    hashes: [
        "f6914421867e9808893ee8765f800f498572fb75f1065a1e6de09bbc78708988",
        "0f2745d39279fac5d5967efeaab483ab052fc92c582f75a31c3b9133ad0b3d77",
    ],
};

/// A wallet record of a buy-in.
const BUY_IN: ExpectedEncoding = ExpectedEncoding {
    bytes: "0801124b08fbffffffffffffffff0112066465616c65721a03722d312220000102030405060708090a0b0c0d0e0f10111213\
        1415161718191a1b1c1d1e1f2a0f30302d306166372d623761642d30311a250a076c75636a612d3710f4032a170a10018f00\
        01020370048005060708090a0b10820218032080809aa6eaafe301",
    hashes: [
        "5536b8cb746dc47a3199d441d52e9ddb7c7131ac545e89bf949dde74cea730c7",
        "6de4acc733f7db79fe16c92985d328a89c05d3e39025b12ba92824b1d46b8bd1",
    ],
};

pub const HAND: HandId = HandId([0x01, 0x97, 0, 1, 2, 3, 0x70, 4, 0x80, 5, 6, 7, 8, 9, 10, 12]);

/// Returns all golden records, each with its stream and its expected bytes and hashes.
pub fn all() -> [(Record, Stream, ExpectedEncoding); 4] {
    [
        (Record::Hand(opening()), Stream::Hand(HAND), OPENING),
        (Record::Hand(action()), Stream::Hand(HAND), ACTION),
        (Record::Table(Box::new(departure())), Stream::Table(TABLE), DEPARTURE),
        (Record::Wallet(buy_in()), Stream::Wallet(support::wallet_key("lucja-7")), BUY_IN),
    ]
}

fn origin() -> Origin {
    let request_hash = std::array::from_fn(|index| u8::try_from(index).expect("small"));
    let at = Micros(1_700_000_000_000_000);
    Origin { at, actor: "platform-1".into(), request_id: "r-1".into(), request_hash, ..Origin::default() }
}

fn settings() -> Settings {
    let mut caps = [None; 7];
    caps[0] = Some(chips(3));
    let rules = HouseRules {
        preset: Preset::Wsop,
        suit_order: SuitOrder::ClubsHigh,
        bring_in_may_fold: true,
        fold_without_bet: true,
        max_raises: 4,
        heads_up_cap: HeadsUpCap::NotHeadsUp,
        first_to_show: FirstToShow::SeatOrder,
        losing_hands: LosingHands::Shown,
        open_all_in_hands: true,
        mucked_hands: MuckedHands::Owner,
        odd_chip: OddChip::HighCard,
        rake: Some(Rake::new(chips(1), chips(20), caps, true).expect("a rake")),
    };

    let stakes = Stakes::new(chips(1), chips(2), chips(10)).expect("stakes");
    Settings { settle_after_ms: 30_000, open_decks: true, ..Settings::new(stakes, rules) }
}

pub fn opening() -> HandRecord {
    let dealt_in = |number, name, stack, key: Option<[u8; 32]>| DealtIn {
        cut_pledge: None,
        seat: seat(number),
        player: player(name),
        stack: chips(stack),
        card_key: key.map(CardKey::new),
        name: None,
    };
    let opening = Opening {
        number: 7,
        rules_revision: 1,
        settings: settings(),
        dealt_in: vec![dealt_in(1, "alice", 500, Some([9; 32])), dealt_in(3, "bob", 20, None)],
        time_used: Vec::new(),
        bond: RecordedDeck { origin: DeckOrigin::OsEntropy, root: [0x5a; 32] },
        currency: razz_dealer::internal::engine::Currency::default(),
        level: None,
        cut_time_ms: 0,
    };

    let table_tip = Tip { seq: Seq(258), hash: Hash([0x11; 32]) };
    HandRecord {
        origin: origin(),
        start: Some(HandStart { table: TABLE, table_tip, previous_hand: Hash([0x22; 32]) }),
        events: vec![Event::HandOpened(Arc::new(opening))],
        proof: Proof::default(),
    }
}

pub fn action() -> HandRecord {
    let events = vec![
        Event::CardDealt { seat: seat(3), position: 17, card: Some("Kd".parse().expect("a card")) },
        Event::Folded { seat: seat(1) },
        Event::Called { seat: seat(2), to: chips(100), all_in: true },
    ];
    let deck = Some(OpenDeck::Seed([3; 32]));
    let proof = Proof { salts: vec![[0x5a; 16]], nodes: vec![[1; 32], [2; 32]], deck };
    HandRecord { origin: origin(), start: None, events, proof }
}

pub fn departure() -> TableRecord {
    let mut seats = PerSeat::default();
    seats[seat(1)] = Some(Occupant {
        sitting_out: true,
        card_key: Some(CardKey::new([9; 32])),
        ..Occupant::new(player("alice"), 0)
    });
    let settings = TableSettings {
        display_name: "Zürich 1".into(),
        seat_count: 6,
        min_buy_in: chips(100),
        max_buy_in: Some(chips(1000)),
        return_window_ms: 1_800_000,
        ..settings().into()
    };
    let left = |name, chips, at| Departure { player: player(name), chips, at: Micros(at) };
    let departures = vec![left("cid", chips(20), 1_699_999_999_000_000), left("bob", chips(500), origin().at.0)];

    TableRecord {
        origin: origin(),
        event: TableEvent::SeatLeft {
            seat: seat(3),
            player: player("bob"),
            chips: chips(500),
            cause: razz_dealer::internal::engine::LeaveCause::Asked,
        },
        state: TableState {
            settings,
            seats,
            departures,
            closed: true,
            closing: false,
            created_at: Micros(1_600_000_000_000_000),
        },
    }
}

pub fn buy_in() -> WalletRecord {
    let kind = TransferKind::BuyIn { table: TABLE, seq: Seq(258), seat: seat(3) };
    let trace = "00-0af7-b7ad-01".into();
    WalletRecord {
        origin: Origin { at: Micros(-5), actor: "dealer".into(), trace, ..origin() },
        transfer: Transfer::for_wallet(&support::wallet_key("lucja-7"), chips(500), kind),
        balance: razz_dealer::internal::engine::Chips::MAX,
    }
}
