//! What the dealer answers: a hand or a table as one viewer may see it.

use crate::dealer::state::{CachedTable, HandAt, State};
use crate::dealer::turn::TurnClock;
use crate::engine::{
    Chips, CurrentLevel, Deck, DeckBond, Hand, PerSeat, PlayerId, Pledge, Positions, Seat, TableEvent, TableState,
    View, Viewer,
};
use crate::fairness::DeckSecret;
use crate::ledger::{HandId, TableId};
use crate::record::{Hash, Micros, Tip};
use crate::store::StoredWallet;

/// A hand as one viewer may see it.
#[derive(Clone, Debug)]
pub struct HandAnswer {
    /// Its id.
    pub id: HandId,
    /// Its table.
    pub table: TableId,
    /// The hand's last record.
    pub tip: Tip,
    /// When it began.
    pub began_at: Micros,
    /// When it was settled or voided.
    pub ended_at: Option<Micros>,
    /// When the dealer settles it, if it is played out and nobody does it before.
    pub settles_at: Option<Micros>,
    /// The time of the player to act, if there is a clock.
    pub clock: Option<TurnClock>,
    /// The hand.
    pub view: View,
    /// The viewer's seat and down cards, if they get them sealed to their own key.
    pub sealed: Option<(Seat, Vec<u8>)>,
    /// Only while it waits for cuts.
    pub cut: Option<Box<CutWait>>,
}

/// The wait for the players' cuts.
#[derive(Clone, Debug)]
pub struct CutWait {
    /// The hash of the hand's first record.
    pub opening: Hash,
    /// When the dealer deals from the cuts that have come.
    pub deadline: Micros,
    /// The seats that have not cut yet, with their pledges.
    pub awaited: Vec<(Seat, Pledge)>,
}

/// A table as one viewer may see it.
#[derive(Clone, Debug)]
pub struct TableAnswer {
    /// Its id.
    pub id: TableId,
    /// Its last record, apart from quiet openings of decks.
    pub tip: Tip,
    /// Its settings and players.
    pub state: TableState,
    /// What each player has in front.
    pub chips: PerSeat<Chips>,
    /// The latest hand.
    pub hand: Option<HandAnswer>,
    /// The number of the next hand.
    pub next_hand: u64,
    /// The level that holds now, at a tournament table.
    pub level: Option<CurrentLevel>,
    /// The pledges that hold for the next hand.
    pub pledges: PerSeat<Option<Pledge>>,
}

/// What a change to a table has done.
#[derive(Clone, Debug)]
pub struct TableChanged {
    /// The table now.
    pub table: TableAnswer,
    /// What the request did, now or when it came first. `None` if there was nothing to do.
    pub event: Option<TableEvent>,
}

/// A hand's whole deck, opened.
#[derive(Clone, Debug)]
pub struct OpenedHand {
    /// The hand with all its cards.
    pub hand: HandAnswer,
    /// The commitment to the deck.
    pub bond: DeckBond,
    /// The order.
    pub deck: Deck,
    /// What the order was computed from.
    pub secret: DeckSecret,
    /// The order of dealing, if the deck was cut.
    pub positions: Option<Positions>,
}

impl HandAnswer {
    /// Without a clock, and without sealed cards.
    pub(crate) fn of(hand: HandAt<'_>, viewer: &Viewer, deck: Option<&Deck>) -> HandAnswer {
        HandAnswer {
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

    /// A hand before its first record: it has only its ids and its number.
    pub(crate) fn unopened(hand: HandAt<'_>) -> HandAnswer {
        let view = View { number: hand.number(), ..View::of(&Hand::default(), &Viewer::Public, None) };
        let (id, table, tip, began_at) = (hand.log.id, hand.table, Tip::default(), Micros::default());
        HandAnswer {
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

impl TableAnswer {
    pub(super) fn of(state: &State, cached: &CachedTable, hand: Option<HandAnswer>) -> TableAnswer {
        let (table, now) = (&cached.table, state.now());
        let mut shown = table.state().clone();
        state.clocks.show_outage(&mut shown, now);
        let level = shown.settings.tournament.as_ref().map(|tournament| tournament.level_at(now));
        TableAnswer {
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

/// A wallet.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct WalletAnswer {
    /// Its key. In the default currency, that is the id of its player.
    pub player: PlayerId,
    /// What it holds.
    pub balance: i64,
    /// Its last record.
    pub tip: Tip,
}

impl From<StoredWallet> for WalletAnswer {
    fn from(StoredWallet { player, balance, tip, .. }: StoredWallet) -> WalletAnswer {
        WalletAnswer { player, balance, tip }
    }
}
