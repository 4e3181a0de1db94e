//! Converts the players in API messages to `PlayerLabel`, an ID with a display name.

use crate::history::PlayerLabel;
use crate::pb;

impl<'a> From<&'a pb::HandPlayer> for PlayerLabel<'a> {
    fn from(player: &'a pb::HandPlayer) -> PlayerLabel<'a> {
        PlayerLabel { id: &player.player_id, name: &player.display_name }
    }
}

impl<'a> From<&'a pb::TablePlayer> for PlayerLabel<'a> {
    fn from(player: &'a pb::TablePlayer) -> PlayerLabel<'a> {
        PlayerLabel { id: &player.player_id, name: &player.display_name }
    }
}
