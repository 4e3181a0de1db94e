//! Labels for players in human-readable output. IDs are unique, but display names are not.

use crate::engine::{DealtIn, PlayerName};
use crate::text::{display_width, isolate_rtl};

/// A player's ID and display name. The name is empty if there is none.
#[derive(Clone, Copy, Debug)]
pub(crate) struct PlayerLabel<'a> {
    pub id: &'a str,
    pub name: &'a str,
}

impl<'a> PlayerLabel<'a> {
    /// The display name, or `None` if it is empty or equal to the ID.
    pub fn name(self) -> Option<&'a str> {
        Some(self.name).filter(|name| !name.is_empty() && *name != self.id)
    }

    /// Returns a label such as `Big C (u17)`, or just the ID if there is no name. IDs contain no spaces, so the label
    /// is unique.
    pub fn name_and_id(self) -> String {
        self.name().map_or_else(|| self.id.to_owned(), |name| format!("{name} ({})", self.id))
    }

    /// Like [`PlayerLabel::name_and_id`], but isolates a right-to-left name so that a terminal does not reorder the
    /// text around it. The result is not escaped.
    pub fn terminal_label(self) -> String {
        self.name().map_or_else(|| self.id.to_owned(), |name| format!("{} ({})", isolate_rtl(name), self.id))
    }

    /// Returns just the display name, unless it could be confused with another of `players`. In that case, returns
    /// [`PlayerLabel::name_and_id`].
    pub fn unambiguous_name<'b>(self, players: impl IntoIterator<Item = PlayerLabel<'b>>) -> String {
        let Some(name) = self.name() else { return self.id.to_owned() };
        let own = normalise_for_comparison(name);
        let mut others = players.into_iter().filter(|other| other.id != self.id);
        let is_alike = |other: PlayerLabel<'_>| {
            [other.id, other.name, &other.name_and_id()].map(normalise_for_comparison).contains(&own)
        };
        if own.is_empty() || others.any(is_alike) { self.name_and_id() } else { name.to_owned() }
    }
}

impl<'a> From<&'a DealtIn> for PlayerLabel<'a> {
    fn from(dealt: &'a DealtIn) -> PlayerLabel<'a> {
        PlayerLabel { id: dealt.player.as_str(), name: dealt.name.as_ref().map_or("", PlayerName::as_str) }
    }
}

/// Normalises text for comparison by removing differences that are easy to overlook: case, whitespace and zero-width
/// characters.
fn normalise_for_comparison(text: &str) -> String {
    let is_visible = |letter: &char| !letter.is_whitespace() && display_width(letter.encode_utf8(&mut [0; 4])) > 0;
    text.chars().filter(is_visible).flat_map(char::to_lowercase).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn player_id_is_appended_to_ambiguous_display_name() {
        // Each case has the display names of the players `a`, `b` and `c`, and their expected labels.
        let cases = [
            (["", "", ""], ["a", "b", "c"]),
            (["Jürgen", "Big C", "c"], ["Jürgen", "Big C", "c"]),
            (["Ann", "Ann", "Bob"], ["Ann (a)", "Ann (b)", "Bob"]),
            (["b", "", "A"], ["b (a)", "b", "A (c)"]),
            (["Ann", "Ann", "Ann (a)"], ["Ann (a)", "Ann (b)", "Ann (a) (c)"]),
            (["Ann", "an\u{200b}n", "\u{200b}"], ["Ann (a)", "an\u{200b}n (b)", "\u{200b} (c)"]),
        ];

        for (names, expected) in cases {
            let players = [0, 1, 2].map(|index| PlayerLabel { id: ["a", "b", "c"][index], name: names[index] });
            assert_eq!(players.map(|player| player.unambiguous_name(players)), expected);
        }
    }
}
