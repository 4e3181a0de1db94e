//! Seats, sets of seats, and arrays with one value for each seat.

use std::fmt;
use std::ops::{Index, IndexMut};

/// A seat at a table, numbered from 1 to 8. In stud the button stays at seat 8 (R2), so cards are dealt and ties are
/// broken in seat order.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Seat(u8);

impl Seat {
    /// The maximum number of seats at a table (R1).
    pub const COUNT: usize = 8;

    /// The last seat, number 8.
    pub const LAST: Seat = Seat(7);

    /// Returns the seat with this number, or `None` if the number is not between 1 and 8.
    pub const fn new(number: u8) -> Option<Seat> {
        if number >= 1 && number as usize <= Self::COUNT { Some(Seat(number - 1)) } else { None }
    }

    /// Returns the seat's number, from 1 to 8.
    pub const fn number(self) -> u8 {
        self.0 + 1
    }

    const fn index(self) -> usize {
        self.0 as usize
    }

    /// Returns all eight seats in order.
    pub fn all() -> impl DoubleEndedIterator<Item = Seat> + ExactSizeIterator + Clone {
        (0..8).map(Seat)
    }

    /// Returns all eight seats in clockwise order, starting with the next seat and ending with this one.
    pub fn clockwise(self) -> impl Iterator<Item = Seat> {
        (1..=8).map(move |step| Seat((self.0 + step) % 8))
    }
}

impl fmt::Display for Seat {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}", self.number())
    }
}

impl fmt::Debug for Seat {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "seat {}", self.number())
    }
}

/// A set of seats.
#[derive(Clone, Copy, PartialEq, Eq, Default)]
pub struct SeatSet(u8);

impl SeatSet {
    /// The empty set.
    pub const EMPTY: SeatSet = SeatSet(0);

    /// Adds a seat.
    pub const fn insert(&mut self, seat: Seat) {
        self.0 |= 1 << seat.0;
    }

    /// Whether the set contains `seat`.
    pub const fn contains(self, seat: Seat) -> bool {
        self.0 & (1 << seat.0) != 0
    }

    /// Returns the number of seats in the set.
    pub const fn len(self) -> u32 {
        self.0.count_ones()
    }

    /// Whether the set is empty.
    pub const fn is_empty(self) -> bool {
        self.0 == 0
    }

    /// Returns the seats in ascending order.
    pub fn iter(self) -> impl DoubleEndedIterator<Item = Seat> + Clone {
        Seat::all().filter(move |&seat| self.contains(seat))
    }

    /// Returns the lowest-numbered seat in the set.
    pub fn first(self) -> Option<Seat> {
        self.iter().next()
    }

    /// Returns the first seat of the set that is found by going clockwise from `seat`, including `seat` itself.
    pub fn at_or_after(self, seat: Seat) -> Option<Seat> {
        if self.contains(seat) { Some(seat) } else { seat.clockwise().find(|&next| self.contains(next)) }
    }

    /// Returns the seats of the set in clockwise order, starting at `seat` (inclusive).
    pub fn clockwise_from(self, seat: Seat) -> impl Iterator<Item = Seat> {
        std::iter::once(seat)
            .chain(seat.clockwise().filter(move |&next| next != seat))
            .filter(move |&next| self.contains(next))
    }

    /// Formats the set as `seat 2` or `seats 2, 5`, or returns `None` if it is empty.
    pub(crate) fn format_seat_list(self) -> Option<String> {
        let numbers: Vec<String> = self.iter().map(|seat| seat.to_string()).collect();
        let plural = if numbers.len() > 1 { "s" } else { "" };
        (!numbers.is_empty()).then(|| format!("seat{plural} {}", numbers.join(", ")))
    }
}

impl FromIterator<Seat> for SeatSet {
    fn from_iter<I: IntoIterator<Item = Seat>>(seats: I) -> SeatSet {
        let mut set = SeatSet::EMPTY;
        seats.into_iter().for_each(|seat| set.insert(seat));
        set
    }
}

impl fmt::Debug for SeatSet {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_set().entries(self.iter()).finish()
    }
}

/// An array with one value for each of the eight seats. It is indexed by [`Seat`], so indexing cannot panic.
#[derive(Clone, Copy, PartialEq, Eq, Default, Debug)]
pub struct PerSeat<T>([T; Seat::COUNT]);

impl<T> PerSeat<T> {
    /// Creates the array by calling `make` for each seat.
    pub fn from_fn(mut make: impl FnMut(Seat) -> T) -> PerSeat<T> {
        #[expect(clippy::cast_possible_truncation, reason = "a seat index is below 8")]
        PerSeat(std::array::from_fn(|index| make(Seat(index as u8))))
    }

    /// Returns each seat with its value, in seat order.
    pub fn iter(&self) -> impl DoubleEndedIterator<Item = (Seat, &T)> {
        Seat::all().zip(&self.0)
    }

    /// Returns each seat with a mutable reference to its value, in seat order.
    pub fn iter_mut(&mut self) -> impl Iterator<Item = (Seat, &mut T)> {
        Seat::all().zip(&mut self.0)
    }
}

impl<T> Index<Seat> for PerSeat<T> {
    type Output = T;
    fn index(&self, seat: Seat) -> &T {
        &self.0[seat.index()]
    }
}

impl<T> IndexMut<Seat> for PerSeat<T> {
    fn index_mut(&mut self, seat: Seat) -> &mut T {
        &mut self.0[seat.index()]
    }
}
