//! Confirms the reads of a call.

use super::confirmations::CallReads;
use super::error::StoreError;
use super::store::Store;

impl CallReads {
    /// Waits until no failover can undo the reads so far. This needs no statement if a commit has already confirmed
    /// them. After an error, which is always an outage, nothing that was read may be shown.
    pub async fn confirm(&self, store: &dyn Store) -> Result<(), StoreError> {
        for (epoch, read) in self.take() {
            if store.parts().link().is_some_and(|link| !link.confirmations.is_confirmed(epoch, read)) {
                store.confirm(epoch).await.map_err(explain_unconfirmed_read)?;
            }
        }
        Ok(())
    }
}

fn explain_unconfirmed_read(error: StoreError) -> StoreError {
    StoreError::Unreachable(match error {
        StoreError::Conflict => "it restarted or failed over during the call".to_owned(),
        StoreError::OutcomeUnknown => {
            "it has not confirmed that the data would survive a failover: is its standby running?".to_owned()
        }
        outage if outage.is_outage() => return outage,
        other => other.to_string(),
    })
}
