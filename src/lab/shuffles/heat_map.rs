//! Draws an SVG heat map of how often each card appeared at each position.

use std::fmt::Write;

use super::report::Report;
use super::statistics::to_float;
use crate::engine::Card;

/// The width and height of a cell, in pixels. `LEFT` and `TOP` give the position of the map in the same unit.
const SIDE: usize = 14;
const LEFT: usize = 60;
const TOP: usize = 90;
const MAP: usize = SIDE * Card::COUNT;
/// The colour scale extends this many standard deviations in each direction.
const SCALE: i32 = 4;

/// A caption that explains how to read the heat map.
pub const HOW_TO_READ: &str =
    "a fair shuffle looks like noise, and a line or block of one colour shows cards that prefer some positions.";

/// Draws the heat map of a report. The colours show each count's distance from its expected value, in standard
/// deviations.
pub fn svg(report: &Report) -> String {
    let mut picture = String::new();
    draw_heat_map(&mut picture, report).map_or_else(|_| unreachable!("writing to a string cannot fail"), |()| picture)
}

fn draw_heat_map(to: &mut String, report: &Report) -> std::fmt::Result {
    let (width, height) = (LEFT + MAP + 30, TOP + MAP + 105);
    writeln!(
        to,
        "<svg xmlns=\"http://www.w3.org/2000/svg\" width=\"{width}\" height=\"{height}\" \
         viewBox=\"0 0 {width} {height}\" font-family=\"sans-serif\" font-size=\"10\">"
    )?;
    writeln!(to, "<title>Position by card, {} shuffles</title>", report.shuffles)?;
    writeln!(to, "<rect width=\"{width}\" height=\"{height}\" fill=\"#ffffff\"/>")?;

    let expected = to_float(report.shuffles) / 52.0;
    draw_titles(to, report, expected)?;
    draw_axes(to)?;
    draw_cells(to, report, expected)?;
    draw_legend(to)?;
    writeln!(to, "</svg>")
}

fn draw_titles(to: &mut String, report: &Report, expected: f64) -> std::fmt::Result {
    let title = format!("Positions of the cards in {} shuffles", report.shuffles);
    write_text(to, LEFT, 28, " font-size=\"18\"", &title)?;

    let position_test = report.outcomes.first();
    let statistics = position_test.map(|test| format!("chi-square {:.2}, p {:.4}; ", test.statistic, test.p));
    let verdict = if report.passes() { "all tests passed" } else { "tests failed" };
    let subtitle = format!("{}{verdict}. The expected count is {expected:.1}.", statistics.unwrap_or_default());
    write_text(to, LEFT, 48, " font-size=\"12\"", &subtitle)
}

fn draw_axes(to: &mut String) -> std::fmt::Result {
    write_text(to, LEFT + MAP / 2, 68, " text-anchor=\"middle\"", "position in the deck")?;
    for (index, card) in Card::all().enumerate() {
        let middle = SIDE / 2 + index * SIDE;
        write_text(to, LEFT + middle, TOP - 5, " text-anchor=\"middle\"", &(index + 1).to_string())?;
        write_text(to, LEFT - 5, TOP + middle + 4, " text-anchor=\"end\"", &card.to_string())?;
    }
    Ok(())
}

fn draw_cells(to: &mut String, report: &Report, expected: f64) -> std::fmt::Result {
    // In a fair shuffle, each count is binomial with p = 1/52.
    let standard_deviation = (expected * 51.0 / 52.0).sqrt();
    for (index, &count) in report.positions.iter().enumerate() {
        let (x, y) = (LEFT + index / Card::COUNT * SIDE, TOP + index % Card::COUNT * SIDE);
        let colour = cell_colour((to_float(count) - expected) / standard_deviation);
        writeln!(to, "<rect x=\"{x}\" y=\"{y}\" width=\"{SIDE}\" height=\"{SIDE}\" fill=\"{colour}\"/>")?;
    }
    Ok(())
}

fn write_text(to: &mut String, x: usize, y: usize, attributes: &str, words: &str) -> std::fmt::Result {
    writeln!(to, "<text x=\"{x}\" y=\"{y}\"{attributes}>{words}</text>")
}

/// Draws the scale below the map, in steps of half a standard deviation.
fn draw_legend(to: &mut String) -> std::fmt::Result {
    let width = 30;
    let y = TOP + MAP + 25;
    for (at, halves) in (-2 * SCALE..=2 * SCALE).enumerate() {
        let x = LEFT + at * width;
        let fill = cell_colour(f64::from(halves) / 2.0);
        writeln!(to, "<rect x=\"{x}\" y=\"{y}\" width=\"{width}\" height=\"{SIDE}\" fill=\"{fill}\"/>")?;
        if halves % 2 == 0 {
            let (x, y) = (x + width / 2, y + SIDE + 12);
            let words = if halves == 0 { "0".to_owned() } else { format!("{:+}", halves / 2) };
            writeln!(to, "<text x=\"{x}\" y=\"{y}\" text-anchor=\"middle\">{words}</text>")?;
        }
    }

    let (x, y) = (LEFT, y + SIDE + 30);
    let words = "standard deviations from the expected count: blue is less often, red is more often";
    writeln!(to, "<text x=\"{x}\" y=\"{y}\">{words}</text>")?;
    writeln!(to, "<text x=\"{x}\" y=\"{}\">How to read it: {HOW_TO_READ}</text>", y + 15)
}

/// Returns white for the expected count, blue for lower counts, and red for higher counts.
fn cell_colour(deviations: f64) -> String {
    let strength = (deviations.abs() / f64::from(SCALE)).min(1.0);
    #[expect(clippy::cast_possible_truncation, clippy::cast_sign_loss, reason = "the result is between 0 and 255")]
    let mix = |full: f64| (255.0 - strength * (255.0 - full)).round() as u8;
    let [red, green, blue] = if deviations < 0.0 { [33.0, 102.0, 172.0] } else { [178.0, 24.0, 43.0] }.map(mix);
    format!("#{red:02x}{green:02x}{blue:02x}")
}
