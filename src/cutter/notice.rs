//! The notices that a cutting program shows to its player. A notice never contains a card or a cut.

/// A one-line message for the player. All numbers are hand numbers.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum Notice {
    NoCutTime,
    NoSeat,
    /// The table has confirmed the pledge from a `PledgeCut` call.
    Ready(u64),
    Cutting(u64),
    NotDealtIn(u64),
    /// The house did not show these consecutive hands. Holds the first and last hand number.
    NotShown(u64, u64),
    /// These hands were played while the player was sitting out. Holds the first and last hand number.
    NotCounted(u64, u64),
    /// The hand is not waiting for the player's cut.
    NotAwaited(u64),
    /// The hand is waiting for a cut that this program does not have.
    UnknownCut(u64),
    /// The house shows a different hand or seat under a hand number that was already cut.
    Replaced(u64),
    SecondOpening(u64),
    /// The table lacks the pledge for the next hand, although that pledge was sent with this hand's cut.
    PledgeMissing(u64),
    /// The table holds a pledge for the player, but this program does not have the matching cut.
    OtherPledge(u64),
    /// The house rejected the cut for this hand, with this error reason.
    CutRefused(u64, String),
    PledgeRefused(String),
    Disconnected(String),
    Connected,
}

impl Notice {
    pub(crate) const fn is_warning(&self) -> bool {
        use Notice::{Connected, Cutting, NoCutTime, NoSeat, NotCounted, NotDealtIn, Ready};
        !matches!(self, NoCutTime | NoSeat | Ready(_) | Cutting(_) | NotDealtIn(_) | NotCounted(..) | Connected)
    }

    /// Returns the text of the notice. A warning may contain text from the house, which the caller must escape.
    pub(crate) fn describe(&self) -> String {
        const FOREIGN_SOURCE: &str = "from an earlier run, another device or the house";

        match self {
            Notice::NoCutTime => "This table has no cut_time, so nobody can cut. Waiting until it has one.".to_owned(),
            Notice::NoSeat => {
                "You have no seat at this table. Waiting until you sit down. If you play at another table now, start \
                 this command for that one."
                    .to_owned()
            }
            Notice::Ready(hand) => format!("The table has your pledge. Ready to cut hand {hand}."),
            Notice::Cutting(hand) => format!("Hand {hand}: receipt saved, sending your cut."),
            Notice::NotDealtIn(hand) => format!("Hand {hand}: you are not dealt in."),
            Notice::NotCounted(first, last) => {
                let hands = if first == last { format!("Hand {first}") } else { format!("Hands {first} to {last}") };
                format!("{hands}: not counted, because you were last shown sitting out.")
            }
            Notice::NotShown(first, last) if first == last => {
                format!("hand {first} was not cut, because the house did not show it in time")
            }
            Notice::NotShown(first, last) => {
                format!("hands {first} to {last} were not cut, because the house did not show them in time")
            }
            Notice::NotAwaited(hand) => format!("hand {hand} is not waiting for your cut, so this run did not cut it"),
            Notice::UnknownCut(hand) => {
                format!("hand {hand} was not cut, because your seat has a pledge {FOREIGN_SOURCE}")
            }
            Notice::Replaced(hand) => {
                format!("hand {hand} was not cut again: the house changed the hand or your seat after your cut")
            }
            Notice::SecondOpening(hand) => {
                format!("hand {hand}: the house shows a second opening after your cut. No honest dealer does that")
            }
            Notice::PledgeMissing(hand) => {
                format!("your cut for hand {hand} may have been missed: the table lacks the pledge sent with it")
            }
            Notice::OtherPledge(hand) => {
                format!("the pledge for hand {hand} is {FOREIGN_SOURCE}. Cut on only one device at a time")
            }
            Notice::CutRefused(hand, why) => format!("the house refused your cut for hand {hand}: {why}"),
            Notice::PledgeRefused(why) => format!("the house refused your pledge: {why}"),
            Notice::Disconnected(why) => format!("no connection, trying again: {why}"),
            Notice::Connected => "Connected again.".to_owned(),
        }
    }
}
