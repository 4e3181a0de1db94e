//! Shows the terms on which a table is played.

use maud::{Html, html};
use sha2::{Digest, Sha256};

use super::format::group_digits;
use crate::client::{Problem, ProblemKind};
use crate::console::http::{PageResult, Params};
use crate::pb::{self, terms};

/// Returns a few words on a cash table's rake, or nothing for a tournament table, which cannot have one.
pub fn rake_summary(settings: &pb::TableSettings) -> Option<String> {
    settings.tournament.is_none().then(|| group_digits(&terms::summarise_rake(settings)))
}

/// Returns the terms that cost chips at a cash table, for the form with which a player buys in.
pub fn costs(settings: &pb::TableSettings) -> Vec<(&'static str, Html)> {
    let terms = terms::list_terms(settings);
    let mut costs = Vec::new();
    for label in ["Stakes", "Ante", "Rake"] {
        if let Some((_, value)) = terms.iter().find(|(name, _)| name.eq_ignore_ascii_case(label)) {
            costs.push((label, html! { (group_digits(value)) }));
        }
    }
    costs
}

/// Renders all terms. `terms.js` compares this list with the one that the player last saw.
pub fn render_list(settings: &pb::TableSettings) -> Html {
    html! {
        dl.facts {
            @for (name, value) in terms::list_levels(settings).into_iter().chain(terms::list_terms(settings)) {
                div { dt { (name[..1].to_uppercase()) (name[1..]) } dd { (group_digits(&value)) } }
            }
        }
    }
}

/// Returns a value that changes with the terms, so that a page with outdated terms cannot seat a player.
pub fn fingerprint(settings: &pb::TableSettings) -> String {
    hex::encode(&Sha256::digest(render_list(settings).into_string())[..8])
}

/// Checks the fingerprint in a form, if it has one.
pub fn check_unchanged(form: &Params, settings: Option<&pb::TableSettings>) -> PageResult<()> {
    if form.has("terms") && settings.is_some_and(|settings| fingerprint(settings) != form.get("terms")) {
        let why = "The terms of this table have just changed, so you were not seated. Look at the table again.";
        return Err(Problem::new(ProblemKind::Refused, why));
    }
    Ok(())
}
