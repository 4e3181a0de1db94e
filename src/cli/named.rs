//! The ids and display names of the players in messages.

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
