//! The dealer's response types, such as a hand or a table as one viewer may see it.

use crate::dealer::state::{BorrowedHand, CachedTable, State};
use crate::dealer::turn::TurnClock;
use crate::engine::{
    Chips, CurrentLevel, Deck, Hand, PerSeat, Pledge, Positions, RecordedDeck, Seat, TableEvent, TableState, View,
    Viewer,
};
use crate::fairness::DeckSecret;
use crate::ledger::{HandId, TableId, WalletKey};
use crate::record::{Hash, Micros, Tip};
use crate::store::StoredWallet;

/// A hand as one viewer may see it.
#[derive(Clone, Debug)]
pub struct HandResponse {
    /// The ID of the hand.
    pub id: HandId,
    /// The ID of the hand's table.
    pub table: TableId,
    /// The hand's last record.
    pub tip: Tip,
    /// When the hand began.
    pub began_at: Micros,
    /// When the hand was settled or voided.
    pub ended_at: Option<Micros>,
    /// When the dealer will settle the hand automatically, if it is played out and no caller settles it first.
    pub settles_at: Option<Micros>,
    /// The clock of the player to act, if the hand is timed.
    pub clock: Option<TurnClock>,
    /// The state of play that the viewer may see.
    pub view: View,
    /// The viewer's seat and encrypted down cards, if the viewer's cards are sealed to their card key.
    pub sealed: Option<(Seat, Vec<u8>)>,
    /// The deadline and the seats that have yet to cut. Set only while the hand is waiting for cuts.
    pub cut: Option<Box<CutWait>>,
}

/// The state of a hand that is waiting for players to cut.
#[derive(Clone, Debug)]
pub struct CutWait {
    /// The hash of the hand's first record.
    pub opening: Hash,
    /// When the dealer stops waiting and deals with the cuts received so far.
    pub deadline: Micros,
    /// The seats that have not cut yet, with their pledges.
    pub awaited: Vec<(Seat, Pledge)>,
}

/// A table as one viewer may see it.
#[derive(Clone, Debug)]
pub struct TableResponse {
    /// The ID of the table.
    pub id: TableId,
    /// The table's last record, ignoring quiet deck openings.
    pub tip: Tip,
    /// The table's settings and players.
    pub state: TableState,
    /// The chips in front of each player.
    pub chips: PerSeat<Chips>,
    /// The latest hand.
    pub hand: Option<HandResponse>,
    /// The number of the next hand.
    pub next_hand: u64,
    /// The current level, if this is a tournament table.
    pub level: Option<CurrentLevel>,
    /// The pledges that apply to the next hand.
    pub pledges: PerSeat<Option<Pledge>>,
}

/// The result of a request to change a table.
#[derive(Clone, Debug)]
pub struct TableChanged {
    /// The current state of the table.
    pub table: TableResponse,
    /// The event that the request caused. For a retry, this is the event of the original request. `None` if there was
    /// nothing to do.
    pub event: Option<TableEvent>,
}

/// A hand with its entire deck revealed.
#[derive(Clone, Debug)]
pub struct OpenedHand {
    /// The hand with all its cards.
    pub hand: HandResponse,
    /// The commitment to the deck.
    pub bond: RecordedDeck,
    /// The order of the cards.
    pub deck: Deck,
    /// The secret from which the order was derived.
    pub secret: DeckSecret,
    /// The order of dealing, if the deck was cut.
    pub positions: Option<Positions>,
}

impl HandResponse {
    /// Builds the viewer's view of a hand, leaving `clock` and `sealed` unset.
    pub(crate) fn for_viewer(hand: BorrowedHand<'_>, viewer: &Viewer, deck: Option<&Deck>) -> HandResponse {
        HandResponse {
            id: hand.log.id,
            table: hand.table,
            tip: hand.log.tip,
            began_at: hand.log.began_at,
            ended_at: hand.ended_at(),
            settles_at: hand.settles_at(),
            clock: None,
            view: View::of(&hand, viewer, deck),
            sealed: None,
            cut: hand.cut_deadline().map(|deadline| {
                let awaited = Seat::all().filter_map(|seat| Some((seat, hand.awaited_pledge(seat).ok()?.clone())));
                Box::new(CutWait { opening: hand.log.opening, deadline, awaited: awaited.collect() })
            }),
        }
    }

    /// Builds a placeholder for a hand before its first record, with only the hand ID, table ID and hand number set.
    pub(crate) fn placeholder(hand: BorrowedHand<'_>) -> HandResponse {
        let view = View { number: hand.number(), ..View::of(&Hand::default(), &Viewer::Public, None) };
        let id = hand.log.id;
        let table = hand.table;
        let tip = Tip::default();
        let began_at = Micros::default();

        HandResponse {
            id,
            table,
            tip,
            began_at,
            ended_at: None,
            settles_at: None,
            clock: None,
            view,
            sealed: None,
            cut: None,
        }
    }
}

impl TableResponse {
    pub(super) fn from_cached(state: &State, cached: &CachedTable, hand: Option<HandResponse>) -> TableResponse {
        let table = &cached.table;
        let now = state.now();
        let mut shown = table.state().clone();
        state.clocks.apply_pending_outage(&mut shown, now);
        let level = shown.settings.tournament.as_ref().map(|tournament| tournament.level_at(now));
        TableResponse {
            id: cached.id,
            tip: cached.public_tip,
            state: shown,
            chips: PerSeat::from_fn(|seat| table.chips_in_front(seat)),
            hand,
            next_hand: table.next_number(),
            level,
            pledges: PerSeat::from_fn(|seat| table.state().pledge_for(seat, table.next_number(), Some(table.hand()))),
        }
    }
}

/// A wallet and its balance.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct WalletResponse {
    /// The wallet's key.
    pub key: WalletKey,
    /// The balance, in chips.
    pub balance: i64,
    /// The wallet's last record.
    pub tip: Tip,
}

impl From<StoredWallet> for WalletResponse {
    fn from(StoredWallet { key, balance, tip, .. }: StoredWallet) -> WalletResponse {
        WalletResponse { key, balance, tip }
    }
}
