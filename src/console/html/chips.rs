//! Draws piles of chips. A pile only suggests the size of an amount, so the figure always stands beside it as text.

use maud::{Html, html};

const CHIPS_PER_STACK: i64 = 5;
const MAX_CHIPS: i64 = 20;

/// Draws one chip for each half of a small bet, in stacks from left to right.
pub fn pile(amount: i64, small_bet: i64) -> Html {
    if amount <= 0 {
        return html! {};
    }

    let count = (amount / (small_bet / 2).max(1)).clamp(1, MAX_CHIPS);
    let width = 20 * ((count - 1) / CHIPS_PER_STACK + 1);

    html! {
        // If a style sheet limits the width, the last stacks are cut off.
        svg.chips width=(width) height="24" viewBox={ "0 0 " (width) " 24" } preserveAspectRatio="xMinYMid slice"
            aria-hidden="true" {
            @for chip in 0..count {
                @let (stack, level) = (chip / CHIPS_PER_STACK, chip % CHIPS_PER_STACK);
                g class={ "colour" (stack) } transform={ "translate(" (20 * stack) " " (12 - 3 * level) ")" } {
                    path d="M1 5v2a9 4.5 0 0 0 18 0v-2a9 4.5 0 0 0-18 0a9 4.5 0 0 0 18 0" {}
                    ellipse cx="10" cy="5" rx="7.5" ry="3.5" {}
                }
            }
        }
    }
}
