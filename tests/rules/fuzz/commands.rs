//! A fuzz target that plays hands. The input chooses the table's settings, the players and their actions.

use razz_dealer::internal::lab::players::Dice;

use super::super::laws::Game;

/// Plays up to three hands, and checks the engine's invariants.
pub fn commands(data: &[u8]) {
    let mut dice = Dice::scripted(data);
    let decks = dice.below(1 << 16);
    let thorough = dice.chance(10);
    let mut game = Game::with_dice(dice, decks);
    for _ in 0..3 {
        if game.play_hand(thorough).is_none() {
            break;
        }
    }
}
