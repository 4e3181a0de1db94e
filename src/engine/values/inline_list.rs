//! A short list with a fixed capacity.

/// A list of up to `N` values that needs no heap allocation.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct InlineList<T, const N: usize> {
    items: [Option<T>; N],
}

impl<T: Copy, const N: usize> Default for InlineList<T, N> {
    fn default() -> Self {
        InlineList { items: [None; N] }
    }
}

impl<T: Copy, const N: usize> InlineList<T, N> {
    /// Appends a value, or returns `false` if the list is full.
    pub(in crate::engine) fn push(&mut self, item: T) -> bool {
        let free = self.items.iter_mut().find(|slot| slot.is_none());
        free.map(|slot| *slot = Some(item)).is_some()
    }

    /// Returns the values in insertion order.
    pub fn iter(&self) -> impl Iterator<Item = T> + '_ {
        self.items.iter().flatten().copied()
    }

    /// Returns the number of values in the list.
    pub fn len(&self) -> usize {
        self.items.iter().flatten().count()
    }
}
