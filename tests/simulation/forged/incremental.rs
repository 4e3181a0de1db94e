//! Audits each forgery both in full and incrementally, from the baselines just before the forged record. The tests
//! therefore fail if the baselines lack state that a check needs.

use razz_dealer::internal::audit::{Baselines, Extent, Report, Scope, Witness, check_since};
use razz_dealer::internal::evidence::{Leaf, Subject};

use super::Forgery;
use crate::memory::AuditedLog;

impl Forgery {
    /// Returns the leaves of the current, possibly forged records, in the order of the original history.
    fn leaves(&self) -> Vec<Vec<u8>> {
        let data = self.store.data();
        let forged = |bytes: &Vec<u8>| {
            let subject = Leaf::decode(bytes).expect("a leaf").subject;
            let index = |seq: u64| usize::try_from(seq - 1).expect("an index");
            let stored = match &subject {
                Subject::Hand { hand, .. } => data.hands[hand].records.last().expect("a record"),
                Subject::Table { table, seq } => &data.tables[table].records[index(seq.0)],
                Subject::Wallet { key: player, seq } => &data.wallets[player].records[index(seq.0)].stored,
            };
            Leaf { subject, hash: stored.record.hash }.encode()
        };
        data.log.queue.iter().map(forged).collect()
    }

    /// Runs an audit against a log whose head covers the first `hashed` leaves.
    async fn audit(&self, hashed: usize, earlier: &Baselines, extent: Extent) -> (Report, Option<Baselines>) {
        let log = AuditedLog::new(self.leaves(), hashed);
        self.store.data().audited_log = log;
        let (report, baselines) =
            check_since(&*self.store, &Scope::default(), Some(earlier), extent, None, &mut |_| {}).await;
        (report, baselines.expect("a whole audit"))
    }

    /// Audits the original history at each size of the log, and saves the resulting baselines.
    pub(super) async fn collect_baselines(&mut self) {
        for hashed in 0..=self.leaves().len() {
            let (report, baselines) =
                self.audit(hashed, self.baselines.last().unwrap_or(&Baselines::default()), Extent::New).await;
            assert_eq!((report.records.findings, report.log, report.warnings), (vec![], vec![], vec![]));
            self.baselines.push(baselines.expect("baselines"));
        }
    }

    /// Returns the report of a full audit, which must detect the rewritten log if its baselines cover the forged
    /// record. Also checks that an incremental audit from just before the forged record reaches the same verdict.
    pub(super) async fn reconcile(&self) -> Report {
        let leaves = self.leaves();
        let honest = self.store.data().log.queue.clone();
        let all = leaves.len();
        let same = leaves.iter().zip(&honest).take_while(|(one, other)| one == other).count();

        let (full, baselines) = self.audit(all, &self.baselines[all], Extent::Full).await;
        let is_rewritten = full.log.iter().any(|found| found.witness == Witness::Checkpoint);
        assert_eq!([is_rewritten, baselines.is_none()], [same < all; 2], "{:#?}", full.log);

        let (incremental, _) = self.audit(all, &self.baselines[same], Extent::New).await;

        // A forged time can change a value that the later baselines have pinned, or fall into books that the earlier
        // ones have closed. The two audits are then comparable only if they start from the same baselines.
        let needs_same_baselines = (full.records.findings.iter().chain(&incremental.records.findings))
            .map(ToString::to_string)
            .any(|text| text.contains("since an earlier check") || text.contains("the final books changed"));
        let full =
            if needs_same_baselines { self.audit(all, &self.baselines[same], Extent::Full).await.0 } else { full };

        let verdict = |report: &Report| report.records.findings.is_empty().then(|| report.warnings.clone());
        assert_eq!(verdict(&incremental), verdict(&full), "after leaf {same}: {incremental:#?}\n{full:#?}");
        full
    }
}

#[tokio::test]
#[ignore = "needs an optimised build: tests/run"]
async fn incremental_audit_matches_a_full_audit() {
    let forgery = Forgery::new().await;
    let all = forgery.baselines.len() - 1;
    assert_eq!(forgery.baselines[all].hand_count(), forgery.store.data().hands.len() as u64);

    for (hashed, baselines) in forgery.baselines.iter().enumerate() {
        let (_, from_full_audit) = forgery.audit(hashed, &Baselines::default(), Extent::Full).await;
        assert_eq!(from_full_audit.as_ref(), Some(baselines));

        // An audit that continues from here reads only the remaining hands, and reaches the final baselines.
        let (report, next) = forgery.audit(all, baselines, Extent::New).await;
        assert_eq!(next.as_ref(), forgery.baselines.last(), "after leaf {hashed}");
        assert_eq!(baselines.hand_count() + report.records.progress.hands, forgery.baselines[all].hand_count());
    }
}
