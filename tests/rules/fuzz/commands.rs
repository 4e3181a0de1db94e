//! Hands at a table whose settings, players and actions are chosen by the input.

use razz_dealer::lab::players::Dice;

use super::super::laws::Game;

/// Plays up to three hands, and checks the laws.
pub fn commands(data: &[u8]) {
    let mut dice = Dice::scripted(data);
    let (decks, thorough) = (dice.below(1 << 16), dice.chance(10));
    let mut game = Game::with(dice, decks);
    for _ in 0..3 {
        if game.hand(thorough).is_none() {
            break;
        }
    }
}
