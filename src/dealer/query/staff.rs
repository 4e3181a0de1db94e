//! Queries for staff records.

use crate::dealer::Dealer;
use crate::dealer::error::DealerError;
use crate::store::staff::{StaffQuery, StaffRecord};

impl Dealer {
    /// Returns the staff records before `number`, newest first, and the number to pass for the next page. An empty
    /// `subject` matches all records.
    pub(crate) async fn staff_records(
        &self,
        subject: &str,
        number: i64,
        limit: u32,
    ) -> Result<(Vec<StaffRecord>, Option<i64>), DealerError> {
        let _permit = self.state.permits.acquire_list().await?;
        let mut records =
            self.state.store.parts().staff.staff_records(StaffQuery::Before { number, subject }, limit + 1).await?;
        let next = records.get(limit as usize).map(|first| first.number + 1);
        records.truncate(limit as usize);
        Ok((records, next))
    }

    /// Returns the newest record of each of a player's open cases, newest first. A subject that is not a player has no
    /// cases.
    pub(crate) async fn list_open_cases(&self, subject: &str) -> Result<Vec<StaffRecord>, DealerError> {
        if subject.is_empty() {
            return Ok(Vec::new());
        }
        let _permit = self.state.permits.acquire_list().await?;
        Ok(self.state.read_open_cases(subject).await?)
    }

    /// Returns all records that start or end a revocation, from number `from` onwards, oldest first. No permit is
    /// acquired, because heavy load must not delay revocations.
    pub(crate) async fn revocations(&self, mut from: i64) -> Result<Vec<StaffRecord>, DealerError> {
        const PAGE: u32 = 2_000;
        let mut all = Vec::new();
        let staff = self.state.store.parts().staff;
        loop {
            let page = staff.staff_records(StaffQuery::Revocations(from), PAGE).await?;
            let last = page.get(PAGE as usize - 1).map(|last| last.number);
            all.extend(page);
            let Some(last) = last else { return Ok(all) };
            from = last + 1;
        }
    }
}
