//! Verifies a hand's evidence and renders the verdict. The checks are the same as in `razz-dealer verify`.

use maud::{Html, html};

use super::downloads::{self, EXPORTS};
use crate::console::context::PageContext;
use crate::console::html::{errors, format, links};
use crate::evidence::{AnyFile, CheckedHand, TrustedInputs, UNCUT_CAVEAT, Verifier};
use crate::pb;
use crate::pb::ErrorReason;

pub enum Verdict {
    Proved {
        claim: &'static str,
        /// What the evidence says about the house's choice of the deal.
        caveat: &'static str,
        /// The name and the text of each warning.
        warnings: Vec<(&'static str, String)>,
    },
    /// All other checks pass, but the console has no key to verify the signature.
    Unchecked,
    Invalid(String),
    /// No evidence could be checked. Holds the reason.
    Missing(String),
}

pub async fn verify_hand(page: &PageContext, hand: &pb::Hand) -> Verdict {
    if hand.end_time.is_none() {
        return Verdict::Missing("a hand has evidence once it is over".to_owned());
    }
    match downloads::fetch_evidence(page, hand).await {
        Ok(file) => verify_file(&file, hand, page.console.verifier_keys()),
        Err(problem) if matches!(problem.reason.stated(), ErrorReason::RecordDamaged | ErrorReason::LogForked) => {
            Verdict::Invalid(problem.message)
        }
        Err(problem) => Verdict::Missing(errors::explain(&problem)),
    }
}

fn verify_file(file: &str, hand: &pb::Hand, keys: &[Verifier]) -> Verdict {
    let unreadable = || Verdict::Missing("this version of the console cannot read the evidence".to_owned());
    let Ok(AnyFile::Evidence(file)) = AnyFile::read(file.as_bytes()) else { return unreadable() };

    match file.verify_hand(TrustedInputs { keys, ..TrustedInputs::default() }) {
        Err(failure) if failure.is_newer_format() => unreadable(),
        Err(failure) => Verdict::Invalid(format!("{}: {failure}", failure.name())),
        Ok(checked)
            if checked.logged.last_hash.0[..] != hand.record_hash || checked.deal.root.0[..] != hand.deck_root =>
        {
            Verdict::Invalid("the evidence is of other records than those on this page".to_owned())
        }
        Ok(_) if keys.is_empty() => Verdict::Unchecked,
        Ok(checked) => Verdict::Proved {
            claim: describe_what_is_proved(&checked),
            caveat: describe_caveat(&checked),
            warnings: checked.warnings.iter().map(|warning| (warning.name(), warning.to_string())).collect(),
        },
    }
}

/// Never claims that the deck was fixed before the play. That needs a deck root that somebody saved at the time.
fn describe_what_is_proved(checked: &CheckedHand) -> &'static str {
    if has_unproved_cards(checked) {
        "The house has signed this hand. Every action followed the rules, as far as the cards in the evidence show. \
         The cards are not proved, because the hand was voided without the key of its deck"
    } else if checked.hand.positions().is_some() {
        "The house has signed this hand. Its cards came from one deck, and were dealt in the order that the cut gave. \
         Every action and payment followed the rules, as far as the cards in the evidence show"
    } else if checked.hand.pledges().next().is_some() {
        "The house has signed this hand. It was voided before the deck was cut, so no card was dealt"
    } else {
        "The house has signed this hand. Its cards came from one deck, and were dealt in order. \
         Every action and payment followed the rules, as far as the cards in the evidence show"
    }
}

fn has_unproved_cards(checked: &CheckedHand) -> bool {
    checked.hand.revealed().any(|position| checked.proved.card(position).is_none())
}

/// The console has no receipts, so it grades every cut as `verify` does without them.
fn describe_caveat(checked: &CheckedHand) -> &'static str {
    if checked.hand.positions().is_some() {
        "The house could have picked this deal. Only a player who cut can rule that out, with their receipts."
    } else if checked.hand.pledges().next().is_some() {
        "This does not prove that the house did not know the deal when it voided the hand."
    } else {
        UNCUT_CAVEAT
    }
}

impl Verdict {
    const fn class_and_title(&self) -> (&'static str, &'static str) {
        match self {
            Verdict::Proved { warnings, .. } if warnings.is_empty() => ("good", "The evidence verifies"),
            Verdict::Proved { .. } => ("warn", "Signed, but with a warning"),
            Verdict::Unchecked => ("warn", "The signature is not checked"),
            Verdict::Invalid(_) => ("bad", "The evidence does not verify"),
            Verdict::Missing(_) => ("warn", "No evidence"),
        }
    }

    pub fn badge(&self) -> Html {
        let (class, title) = self.class_and_title();
        html! { a.button.(class) id="verdict" href="#evidence" { (title) } }
    }

    pub fn render_details(&self, page: &PageContext, hand: &pb::Hand) -> Html {
        let (class, title) = self.class_and_title();
        let why = match self {
            Verdict::Proved { claim, .. } => *claim,
            Verdict::Unchecked => "All other checks pass. Start the console with --verifier-key to check it",
            Verdict::Invalid(why) | Verdict::Missing(why) => why,
        };
        let file = |name: &str| format!("/hands/{}/{name}", hand.hand_id);
        let is_settled = hand.status() == pb::HandStatus::Settled;

        html! {
            div.notice.(class) id="findings" {
                b { (title) ". " }
                @if let Verdict::Proved { warnings, .. } = self {
                    @for (name, text) in warnings { p data-warning=(name) { b { "Warning: " } (text) } }
                    @if !warnings.is_empty() { "All other checks pass. " }
                }
                (format::render_sentence(why))
                @if let Verdict::Proved { caveat, .. } = self { " " (caveat) }
            }
            @if page.plays_in(hand) {
                p id="kept-root" data-hand=(hand.hand_id) data-root=(hex::encode(&hand.deck_root)) {}
                script type="module" src="/assets/root.js" {}
            }
            @if !matches!(self, Verdict::Missing(_)) {
                p.buttons {
                    a.button.primary href=(file("evidence.json")) { "Download the evidence" }
                    span {
                        "and " a href=(links::verify_url(&page.console)) { "check it yourself" } ", in your browser."
                    }
                }
            }
            @if hand.end_time.is_some() {
                p.buttons {
                    span.muted { "Export as" }
                    @for export in EXPORTS.iter().filter(|export| is_settled || export.supports_voided) {
                        a.button href=(file(export.file)) { (export.label) }
                    }
                }
            }
        }
    }
}
