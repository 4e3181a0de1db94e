//! What a cutting program tells its player. No notice has a card or a cut.

/// One line for the player. Numbers are those of hands.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum Notice {
    NoCutTime,
    NoSeat,
    /// The table shows the pledge of a `PledgeCut`.
    Ready(u64),
    Cutting(u64),
    NotDealtIn(u64),
    /// The first and the last of these hands.
    NotShown(u64, u64),
    /// The first and the last hand that passed while the player was sitting out.
    NotCounted(u64, u64),
    /// The hand does not wait for the player.
    NotAwaited(u64),
    /// The hand waits for a cut that this program does not have.
    UnknownCut(u64),
    /// Another hand or seat, under a number that was cut.
    Replaced(u64),
    SecondOpening(u64),
    /// The table lacks the next pledge that came with the cut of this hand.
    PledgeMissing(u64),
    /// The table has a pledge whose cut this program does not have.
    OtherPledge(u64),
    /// With the reason of the refusal.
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

    /// A warning can have text from the house, which is not escaped yet.
    pub(crate) fn in_words(&self) -> String {
        const OTHER: &str = "from an earlier run, another device or the house";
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
            Notice::NotShown(first, last) if first == last => format!("hand {first}: not shown in time, so not cut"),
            Notice::NotShown(first, last) => format!("hands {first} to {last}: not shown in time, so not cut"),
            Notice::NotAwaited(hand) => format!("hand {hand}: not cut by this run: it does not wait for your cut"),
            Notice::UnknownCut(hand) => format!("hand {hand}: not cut: your seat has a pledge {OTHER}"),
            Notice::Replaced(hand) => {
                format!("hand {hand}: not cut again: after your cut, the house shows another hand or seat")
            }
            Notice::SecondOpening(hand) => {
                format!("hand {hand}: the house shows a second opening after your cut. No honest dealer does that")
            }
            Notice::PledgeMissing(hand) => {
                format!("hand {hand}: your cut may have been missed: the table lacks the pledge that came with it")
            }
            Notice::OtherPledge(hand) => {
                format!("the pledge for hand {hand} is {OTHER}. Cut on only one device at a time")
            }
            Notice::CutRefused(hand, why) => format!("hand {hand}: your cut was missed: the house refused it: {why}"),
            Notice::PledgeRefused(why) => format!("the house refused your pledge: {why}"),
            Notice::Disconnected(why) => format!("no connection, trying again: {why}"),
            Notice::Connected => "Connected again.".to_owned(),
        }
    }
}
