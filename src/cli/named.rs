//! Converts the players in API messages to `Named`, an ID with a display name.

use crate::history::Named;
use crate::pb;

impl<'a> From<&'a pb::HandPlayer> for Named<'a> {
    fn from(player: &'a pb::HandPlayer) -> Named<'a> {
        Named { id: &player.player_id, name: &player.display_name }
    }
}

impl<'a> From<&'a pb::TablePlayer> for Named<'a> {
    fn from(player: &'a pb::TablePlayer) -> Named<'a> {
        Named { id: &player.player_id, name: &player.display_name }
    }
}
