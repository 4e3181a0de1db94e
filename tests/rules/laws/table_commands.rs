//! Sends random table commands during a hand. They must not change the hand (R4) or other players' chips.

use razz_dealer::internal::engine::{Rejection, Seat, TableCommand, TableEvent, TableSettings, View, Viewer};
use razz_dealer::internal::ledger::HOUSE;
use support::random_tables::{self, NOW, chips, player};

use super::game::{Game, HandRun};
use super::reference::units;
use super::tournament;

/// Returns the table's settings with new random stakes and rules, and new levels if it is a tournament table.
fn random_settings(game: &mut Game) -> TableSettings {
    let mut settings =
        TableSettings { hand: random_tables::settings(&mut game.dice), ..game.table.state().settings.clone() };
    if settings.tournament.is_some() {
        settings.tournament = Some(tournament::schedule(&mut game.dice));
        settings.hand.rules.rake = None;
    }
    settings
}

/// Sends one random command to the table and checks its effect.
pub fn send_random_command(game: &mut Game, play: &mut HandRun) {
    let seats: Vec<Seat> = Seat::all().collect();
    let seat = game.dice.pick(&seats).expect("eight");
    let amount = 1 + game.dice.below(60);
    let who = player(seat);
    let command = match game.dice.below(6) {
        0 => TableCommand::AddChips { player: who, chips: chips(amount) },
        1 => TableCommand::TakeSeat { seat: Some(seat), player: who, chips: chips(amount) },
        2 => TableCommand::LeaveSeat { player: who, after_hand: false },
        3 => TableCommand::ChangeSettings(random_settings(game)),
        4 => TableCommand::CollectRake,
        _ => TableCommand::SetSittingOut { player: who, sitting_out: game.dice.chance(30) },
    };

    let before = View::of(game.table.hand(), &Viewer::Public, None);
    let is_taken = game.table.occupants().any(|(taken, _)| taken == seat);

    match game.table.decide(&command, NOW) {
        Ok(Some(event)) => {
            match (&command, &event) {
                (TableCommand::AddChips { .. } | TableCommand::TakeSeat { .. }, _) => {
                    let amount = i64::try_from(amount).expect("small");
                    game.assert_transfer(&event, player(seat).as_str(), -amount);
                    game.expected_chips[seat] += amount;
                }
                (_, TableEvent::SeatLeft { chips, .. }) => {
                    assert!(!game.table.is_dealt_in(seat), "left while dealt in");
                    game.pledges[seat] = None;
                    game.assert_transfer(&event, player(seat).as_str(), game.expected_chips[seat]);
                    assert_eq!(units(*chips), std::mem::take(&mut game.expected_chips[seat]), "left with other chips");
                }
                (_, TableEvent::RakeCollected { chips }) => {
                    game.assert_transfer(&event, HOUSE, game.rake);
                    assert_eq!(units(*chips), std::mem::take(&mut game.rake), "another rake was collected");
                }
                _ => {}
            }
            game.table.apply(&event, NOW).expect("what was decided");
            play.table_events.push(event);
        }
        Ok(None) => assert!(command == TableCommand::CollectRake && game.rake == 0, "{command:?} changes nothing"),
        Err(Rejection::SeatTaken { .. } | Rejection::AlreadySeated { .. }) => assert!(is_taken),
        Err(Rejection::StillDealtIn { .. }) => assert!(game.table.is_dealt_in(seat)),
        Err(Rejection::NoSuchSeat { .. }) => assert!(seat.number() > game.table.state().settings.seat_count),
        Err(rejection) => {
            // R44: an eliminated player loses the seat when the hand is settled, and cannot keep it by adding chips.
            let is_out = game.table.state().settings.tournament.is_some() && game.table.chips().seats[seat].is_zero();
            let is_too_late = is_out && matches!(command, TableCommand::AddChips { .. });
            assert!(rejection == Rejection::NotSeated && (!is_taken || is_too_late), "{rejection:?}");
        }
    }

    assert_eq!(before, View::of(game.table.hand(), &Viewer::Public, None));
}
