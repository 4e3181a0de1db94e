//! Combines the results of all tests into a verdict, and formats them as a report.

use serde_json::json;

use super::family::{NullDistribution, Outcome};
use super::statistics::{distance, distance_tail, to_float};

/// The probability that a fair shuffle fails at least one test. Each test gets an equal share of this probability.
pub const LIMIT: f64 = 1e-6;
/// The probability that the p-values of a fair shuffle fail the Kolmogorov-Smirnov test.
pub const KOLMOGOROV_SMIRNOV_LIMIT: f64 = 1e-4;

/// The lines of the report's footnote on the p-values.
const NOTES: [&str; 5] = [
    "All tests use the same hands, and some depend on each other. The 52 tests of a single position are parts of",
    "position by card. The serial correlation is a part of first card against the next hand's first. The three tests",
    "of runs use the same sequence, and so do gaps and coupon collector. The Kolmogorov-Smirnov test assumes that all",
    "p-values are independent, so its own p-value is an approximation. Tests that compare hands with each other do so",
    "only within blocks of 65,536 hands.",
];

/// The results of all tests.
#[derive(Clone, Debug)]
pub struct Report {
    /// The number of shuffles.
    pub shuffles: u64,
    /// The result of each test.
    pub outcomes: Vec<Outcome>,
    /// How often each card appeared at each position. The first 52 counts are for position 1, in order of card index.
    /// The next 52 are for position 2, and so on.
    pub positions: Vec<u64>,
    /// The test of whether the p-values are uniformly distributed.
    pub kolmogorov_smirnov: KolmogorovSmirnov,
}

/// A Kolmogorov-Smirnov test of all p-values.
#[derive(Clone, Copy, Debug)]
pub struct KolmogorovSmirnov {
    /// The number of p-values.
    pub count: u64,
    /// The distance of the p-values from the uniform distribution.
    pub distance: f64,
    /// The probability that the distance is at least this high by chance.
    pub p: f64,
}

impl Report {
    pub(super) fn new(shuffles: u64, outcomes: Vec<Outcome>, positions: Vec<u64>) -> Report {
        // Exclude the `NullDistribution::Never` tests, whose p-value is nearly always 1 instead of uniformly
        // distributed.
        let values: Vec<f64> =
            outcomes.iter().filter(|outcome| outcome.law != NullDistribution::Never).map(|outcome| outcome.p).collect();
        let count = values.len() as u64;
        let distance = distance(values);
        let kolmogorov_smirnov = KolmogorovSmirnov { count, distance, p: distance_tail(distance, count) };
        Report { shuffles, outcomes, positions, kolmogorov_smirnov }
    }

    /// Returns the tests that failed, after applying the Bonferroni correction to `LIMIT`.
    pub fn findings(&self) -> impl Iterator<Item = &Outcome> {
        let tests = to_float(self.outcomes.len() as u64);
        self.outcomes.iter().filter(move |outcome| outcome.two_sided_p() * tests < LIMIT)
    }

    /// Whether the shuffle passes all tests.
    pub fn passes(&self) -> bool {
        self.findings().next().is_none() && self.kolmogorov_smirnov.p > KOLMOGOROV_SMIRNOV_LIMIT
    }

    /// Formats the report as text, without a trailing newline.
    pub fn text(&self, seeds: &str) -> String {
        let mut lines = vec![self.verdict_text(seeds)];
        lines.push(format!("{:<42}{:>12}{:>9}{:>12}", "test", "statistic", "degrees", "p"));
        for Outcome { name, statistic, law, p } in &self.outcomes {
            let (statistic, degrees) = match law {
                NullDistribution::ChiSquare(degrees) => (format!("{statistic:.2}"), degrees.to_string()),
                NullDistribution::Normal => (format!("{statistic:.4}"), "normal".to_owned()),
                NullDistribution::Never => (format!("{statistic}"), "count".to_owned()),
            };
            lines.push(format!("{name:<42}{statistic:>12}{degrees:>9}{:>12}", format_p_value(*p)));
        }

        let KolmogorovSmirnov { count, distance, p } = self.kolmogorov_smirnov;
        lines.push(format!(
            "\nKolmogorov-Smirnov over {count} p-values: distance {distance:.4}, p {}",
            format_p_value(p)
        ));
        lines.push(NOTES.join("\n"));
        lines.join("\n")
    }

    /// Formats the verdict, the failed tests, and the limits that were applied.
    fn verdict_text(&self, seeds: &str) -> String {
        let shuffles = self.shuffles;
        let tests = self.outcomes.len();
        let verdict = if self.passes() { "PASSED: the shuffle looks fair" } else { "FAILED: the shuffle is not fair" };
        let mut lines = vec![format!("{verdict}. {shuffles} shuffles, seeds {seeds}.")];

        for finding in self.findings() {
            lines.push(format!("FINDING: {}: p {}", finding.name, format_p_value(finding.p)));
        }
        let p = self.kolmogorov_smirnov.p;
        if p <= KOLMOGOROV_SMIRNOV_LIMIT {
            lines.push(format!("FINDING: the p-values are not uniformly distributed: p {}", format_p_value(p)));
        }

        lines.push(format!(
            "A fair shuffle fails any of the {tests} tests with a probability of {LIMIT:e}, and the Kolmogorov-Smirnov \
             test\nwith a probability of {KOLMOGOROV_SMIRNOV_LIMIT:e}.\n"
        ));
        lines.join("\n")
    }

    /// Formats the report as JSON.
    pub fn json(&self, seeds: &str) -> serde_json::Value {
        let tests = self.outcomes.iter().map(|outcome| {
            let (law, degrees) = match outcome.law {
                NullDistribution::ChiSquare(degrees) => ("chi-square", Some(degrees)),
                NullDistribution::Normal => ("normal", None),
                NullDistribution::Never => ("count", None),
            };
            json!({
                "name": outcome.name,
                "law": law,
                "statistic": outcome.statistic,
                "degrees_of_freedom": degrees,
                "p": outcome.p,
            })
        });

        let KolmogorovSmirnov { count, distance, p } = self.kolmogorov_smirnov;
        let findings: Vec<&str> = self.findings().map(|finding| finding.name.as_str()).collect();
        json!({
            "shuffles": self.shuffles,
            "seeds": seeds,
            "tests": tests.collect::<Vec<_>>(),
            "kolmogorov_smirnov": { "p_values": count, "distance": distance, "p": p },
            "limits": { "any_test_bonferroni": LIMIT, "kolmogorov_smirnov": KOLMOGOROV_SMIRNOV_LIMIT },
            "note": NOTES.join(" "),
            "findings": findings,
            "passed": self.passes(),
        })
    }
}

/// Formats a p-value. A value close to 1 is written as its difference from 1.
fn format_p_value(p: f64) -> String {
    if (1e-4..=0.9999).contains(&p) || p <= 0.0 || p >= 1.0 {
        format!("{p:.4}")
    } else if p < 0.5 {
        format!("{p:.1e}")
    } else {
        format!("1-{:.1e}", 1.0 - p)
    }
}
