//! Staff records.

use crate::dealer::Dealer;
use crate::dealer::error::DealerError;
use crate::store::staff::{StaffQuery, StaffRecord};

impl Dealer {
    /// The records before a number, newest first, and the number for the next page. An empty subject matches all.
    pub(crate) async fn staff_records(
        &self,
        subject: &str,
        number: i64,
        limit: u32,
    ) -> Result<(Vec<StaffRecord>, Option<i64>), DealerError> {
        let _permit = self.state.permits.list().await?;
        let mut records = self.state.staff()?.staff_records(StaffQuery::Before { number, subject }, limit + 1).await?;
        let next = records.get(limit as usize).map(|first| first.number + 1);
        records.truncate(limit as usize);
        Ok((records, next))
    }

    /// The newest record of each open case of a player, newest first. Any other subject has none.
    pub(crate) async fn open_cases(&self, subject: &str) -> Result<Vec<StaffRecord>, DealerError> {
        if subject.is_empty() {
            return Ok(Vec::new());
        }
        let _permit = self.state.permits.list().await?;
        Ok(self.state.open_cases(subject).await?)
    }

    /// All revocations and their ends from a number on, oldest first. This takes no permit: no crowd may delay it.
    pub(crate) async fn revocations(&self, mut from: i64) -> Result<Vec<StaffRecord>, DealerError> {
        const PAGE: u32 = 2_000;
        let mut all = Vec::new();
        let Some(staff) = self.state.store.parts().staff else { return Ok(all) };
        loop {
            let page = staff.staff_records(StaffQuery::Revocations(from), PAGE).await?;
            let last = page.get(PAGE as usize - 1).map(|last| last.number);
            all.extend(page);
            let Some(last) = last else { return Ok(all) };
            from = last + 1;
        }
    }
}
