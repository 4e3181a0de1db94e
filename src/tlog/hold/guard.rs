//! Checks the database for one dealer, and lets nothing be committed or shown until it has passed.
//!
//! A database that goes back usually becomes another [`Instance`], so each instance is compared with the witness once.
//! A snapshot with memory stays the same instance, but ends the connections. So after each new connection, and each
//! second, one statement checks that the database has come as far as the witness. Each second, the guard also reads the
//! stamps, to follow a hold that another dealer or an operator has stored.

use std::sync::Arc;
use std::time::Duration;

use parking_lot::Mutex;
use tokio::sync::watch;
use tokio::time::{sleep, timeout};

use super::verdict::{Comparison, Facts, Hold, LogKey, Room, Served, compare, judge};
use super::witness::{Witness, has_lost, read_first_leaf};
use crate::evidence::{Checkpoint, Head};
use crate::store::stamps::{Instance, Reach, Stamps};
use crate::store::{Epoch, Store, StoreError};
use crate::tlog::release_time;
use crate::world::Stopwatch;

const INTERVAL: Duration = Duration::from_secs(1);

/// How long the dealer of a promoted standby waits for the other dealers, whose stamps show that it is the room's.
const TIME_FOR_OTHER_STAMPS: Duration = Duration::from_secs(10);

pub(crate) struct Guard {
    store: Arc<dyn Store>,
    /// The name of the dealer's log key, as it is in the key file.
    log_name: Option<String>,
    memory: Mutex<Memory>,
    /// The start and the result of the latest check for a caller. The lock lets concurrent callers share a check.
    shared_check: tokio::sync::Mutex<Option<(Stopwatch, Result<Instance, StoreError>)>>,
    /// The hold of a running dealer, which never ends, because its caches may show what was lost.
    hold: watch::Sender<Option<Hold>>,
    /// Held by `Guard::run`. `grpc::serve` and `Dealer::run_jobs` both start it, and one is enough.
    runner: tokio::sync::Mutex<()>,
}

#[derive(Default)]
struct Memory {
    witness: Option<Witness>,
    served: Option<Served>,
    /// The instance that has passed, and the start of the latest read that reached it.
    accepted: Option<(Instance, Stopwatch)>,
    elsewhere_since: Option<Stopwatch>,
}

/// What `Guard::look_at_reach` has found.
enum Look {
    Reached(Reach),
    /// The database must be compared with the witness.
    Behind,
    /// There is nothing to compare, or the tables cannot be read.
    Nothing,
}

/// The result of comparing the database with the witness, and of judging its stamps.
struct Inspection {
    began: Stopwatch,
    stamps: Stamps,
    comparison: Comparison,
    hold: Option<Hold>,
}

impl Guard {
    pub fn new(store: Arc<dyn Store>, witness: Option<Witness>, log_name: Option<String>) -> Guard {
        Guard {
            store,
            log_name,
            memory: Mutex::new(Memory { witness, ..Memory::default() }),
            shared_check: tokio::sync::Mutex::default(),
            hold: watch::Sender::default(),
            runner: tokio::sync::Mutex::default(),
        }
    }

    /// Returns why a dealer could not serve the database. This only reads.
    pub async fn inspect(&self) -> Result<Option<Hold>, StoreError> {
        Ok(self.inspect_with_witness().await?.hold)
    }

    /// Checks the database before a dealer starts, and stores its stamp or a proven loss. Repeat this while it returns
    /// a hold.
    pub async fn check(&self) -> Result<Option<Hold>, StoreError> {
        let inspection = self.inspect_with_witness().await?;
        if inspection.stamps.lacks_privilege {
            let advice = "this role may not add stamps: run `razz-dealer migrate` as the schema's owner";
            return Err(StoreError::Unusable(advice.to_owned()));
        }
        if inspection.hold.is_none() {
            self.accept(&inspection);
        }

        // Neither write changes this dealer's verdict, and the next check tries again.
        if let Err(error) = self.store_verdict(&inspection).await {
            tracing::debug!(%error, "the stamps cannot be written");
        }
        Ok(inspection.hold)
    }

    /// Waits until a running dealer is held.
    pub async fn wait_for_hold(&self) -> Hold {
        let mut holds = self.hold.subscribe();
        loop {
            if let Some(hold) = holds.borrow_and_update().clone() {
                return hold;
            }
            // This cannot fail, because `self` has the sender.
            _ = holds.changed().await;
        }
    }

    /// Succeeds if what the dealer has read so far may leave it.
    pub async fn admit(&self) -> Result<(), StoreError> {
        match self.accepted_instance() {
            Some(_) => Ok(()),
            None => Box::pin(self.check_for_caller()).await.map(drop),
        }
    }

    /// Succeeds if the dealer may commit what it has decided on reads of `epoch`. The store ensures that the commit
    /// reaches that epoch. A commit that depends on no read has none.
    pub async fn admit_commit(&self, epoch: Option<Epoch>) -> Result<(), StoreError> {
        let has_epoch = |instance: &Instance| epoch.is_none_or(|epoch| epoch == instance.epoch);
        if self.accepted_instance().is_some_and(|instance| !instance.is_standby && has_epoch(&instance)) {
            return Ok(());
        }

        // A standby was not compared with the witness, and could be promoted before the commit arrives.
        match Box::pin(self.check_for_caller()).await? {
            Instance { is_standby: true, .. } => {
                Err(StoreError::Unusable("the server is a standby, so it is read-only".to_owned()))
            }
            instance if has_epoch(&instance) => Ok(()),
            _ => Err(StoreError::Conflict),
        }
    }

    /// Checks the database each second, until the dealer is held and may exit. It must not exit before a loss that it
    /// has proved is stored, because it may have no disk, and would forget that loss.
    pub async fn run(&self) -> Hold {
        let _only_runner = self.runner.lock().await;
        let mut has_failed = false;
        let mut holds = self.hold.subscribe();
        loop {
            let result = self.poll().await;
            if let (Ok(()), Some(hold)) = (&result, &*holds.borrow_and_update()) {
                return hold.clone();
            }

            // Outages are reported elsewhere.
            let error = result.err().filter(|error| {
                matches!(error, StoreError::Unusable(_) | StoreError::Corrupt(_) | StoreError::RejectedChange(_))
            });
            if let Some(error) = error.as_ref().filter(|_| !has_failed) {
                tracing::warn!(%error, "this dealer cannot read or write the stamps, which say whether it may serve");
            }
            has_failed = error.is_some();

            tokio::select! {
                () = sleep(INTERVAL) => {}
                _ = holds.changed() => {}
            }
        }
    }

    /// Returns the witness to save, or `None` if the dealer is held or has accepted no primary. With `is_final`, this
    /// first looks for a newer staff record, which `run` would add only within a second.
    pub async fn witness(&self, is_final: bool) -> Option<Witness> {
        if is_final {
            _ = timeout(INTERVAL, self.poll()).await;
        }
        self.record_first_leaf().await;

        let memory = self.memory.lock();
        let has_had_primary = memory.served.is_some_and(|served| served.has_had_primary);
        memory.witness.clone().filter(|_| has_had_primary && self.hold.borrow().is_none())
    }

    /// Adds a head of the log to the witness. No crash or synchronous failover must be able to undo it.
    pub(in crate::tlog) fn record_head(&self, head: Head) {
        let Memory { witness: Some(witness), accepted: Some((instance, _)), .. } = &mut *self.memory.lock() else {
            return;
        };
        if !instance.is_standby && head.size > witness.head.size {
            witness.head = head;
        }
    }

    /// Compares the database with the witness again, because the log has forked. Fails only if the dealer is held.
    pub(in crate::tlog) async fn recheck(&self) -> Result<(), StoreError> {
        let Ok(inspection) = self.inspect_with_witness().await else { return Ok(()) };
        self.apply(&inspection).map(drop)
    }

    /// Returns the instance that has passed, unless statements may reach another one now.
    fn accepted_instance(&self) -> Option<Instance> {
        let (instance, since) = self.memory.lock().accepted?;
        (!self.store.parts().stamps.may_have_left(instance, since)).then_some(instance)
    }

    fn has_accepted(&self, instance: Instance) -> bool {
        self.memory.lock().accepted.is_some_and(|(known, _)| known == instance)
    }

    /// Checks with one statement that an instance has come as far as the witness.
    async fn look_at_reach(&self, instance: Instance) -> Result<Look, StoreError> {
        let witness = self.memory.lock().witness.clone().filter(|_| !instance.is_standby);
        let Some(witness) = witness else { return Ok(Look::Nothing) };

        match self.store.parts().stamps.read_reach(witness.staff_number()).await {
            Ok(reach) if witness.is_beyond(&reach) => Ok(Look::Behind),
            Ok(reach) => Ok(Look::Reached(reach)),
            Err(error @ StoreError::Unreachable(_)) => Err(error),
            // A log that is locked, damaged or forbidden proves nothing, and must not stop play.
            Err(_) => Ok(Look::Nothing),
        }
    }

    async fn check_for_caller(&self) -> Result<Instance, StoreError> {
        let called = Stopwatch::start();
        let mut shared = self.shared_check.lock().await;
        if let Some(hold) = &*self.hold.borrow() {
            return Err(StoreError::RoomHeld(hold.to_string()));
        }
        if let Some((began, result)) = &*shared
            && called.elapsed() >= began.elapsed()
        {
            return result.clone();
        }

        let began = Stopwatch::start();
        let result = async {
            let instance = self.store.parts().stamps.read_instance().await?;
            if self.has_accepted(instance) && !matches!(self.look_at_reach(instance).await?, Look::Behind) {
                self.memory.lock().accepted.iter_mut().for_each(|(_, since)| *since = began);
                return Ok(instance);
            }
            self.apply(&self.inspect_with_witness().await?)
        };
        shared.insert((began, result.await)).1.clone()
    }

    /// Reads the stamps, applies the verdict, stores it, and updates the witness.
    async fn poll(&self) -> Result<(), StoreError> {
        let began = Stopwatch::start();
        let stamps = self.store.parts().stamps.read_stamps().await?;
        let instance = stamps.instance;
        let look = if self.has_accepted(instance) { self.look_at_reach(instance).await? } else { Look::Behind };

        let inspection = if let Look::Behind = look {
            self.inspect_with_witness().await?
        } else {
            let hold = judge(&stamps, Comparison::Extends, self.memory.lock().served);
            Inspection { began, stamps, comparison: Comparison::Extends, hold }
        };
        // `run` reads the hold.
        let is_accepted = self.apply(&inspection).is_ok();
        let stored = self.store_verdict(&inspection).await;

        if let Look::Reached(reach) = look
            && is_accepted
        {
            self.record_first_leaf().await;
            // A missing standby must not delay the next look at the stamps, which tries again.
            _ = timeout(INTERVAL, self.record_staff_record(instance.epoch, &reach)).await;
        }
        stored
    }

    /// Adds the room's ID to a witness that has seen a leaf.
    async fn record_first_leaf(&self) {
        let is_due = self.memory.lock().witness.as_ref().is_some_and(|it| it.first_leaf.is_none() && it.head.size > 0);
        if is_due
            && let Ok(first_leaf) = read_first_leaf(self.store.parts().log).await
            && self.accepted_instance().is_some()
            && let Some(witness) = &mut self.memory.lock().witness
        {
            witness.first_leaf = witness.first_leaf.or(first_leaf);
        }
    }

    /// Adds the newest staff record to the witness, once no synchronous failover can undo it.
    async fn record_staff_record(&self, epoch: Epoch, reach: &Reach) -> Result<(), StoreError> {
        let Some(&newest) = reach.staff_records.last() else { return Ok(()) };
        let is_new = |witness: &Witness| newest.number > witness.staff_number();
        if !self.memory.lock().witness.as_ref().is_some_and(is_new) {
            return Ok(());
        }

        self.store.confirm(epoch).await?;
        if let Some(witness) = self.memory.lock().witness.as_mut().filter(|witness| is_new(witness)) {
            witness.staff_record = Some(newest);
        }
        Ok(())
    }

    async fn inspect_with_witness(&self) -> Result<Inspection, StoreError> {
        let began = Stopwatch::start();
        // Copy the witness first. A later one could have seen more than the reads below.
        let (witness, served) = {
            let memory = self.memory.lock();
            (memory.witness.clone(), memory.served)
        };
        let store = self.store.parts().stamps;
        let stamps = store.read_stamps().await?;

        let comparison = match witness {
            // A standby that lags behind looks like a loss.
            _ if stamps.instance.is_standby => Comparison::Extends,
            None => Comparison::Unrelated,
            Some(witness) => compare(&witness, &store.address(), &stamps, self.read_facts(&witness).await?),
        };
        // So does a failover between two reads.
        if store.read_instance().await? != stamps.instance {
            return Err(StoreError::Unreachable("it restarted or failed over while it was checked".to_owned()));
        }

        let hold = judge(&stamps, comparison, served);
        Ok(Inspection { began, stamps, comparison, hold })
    }

    async fn read_facts(&self, witness: &Witness) -> Result<Facts, StoreError> {
        let store = self.store.parts().log;
        let (has_no_leaves, has_lost_head, checkpoint) = match store.read_log_state().await {
            // A damaged log proves nothing.
            Err(StoreError::Corrupt(_)) => (false, false, None),
            Err(error) => return Err(error),
            Ok(stored) => (stored.leaves == 0, has_lost(store, &stored, witness.head).await?, stored.checkpoint),
        };
        let has_lost_staff_record = witness.staff_record.is_some()
            && witness.has_lost_staff_record(&self.store.parts().stamps.read_reach(witness.staff_number()).await?);

        let room = match witness.first_leaf.zip(read_first_leaf(store).await?) {
            Some((seen, found)) if seen == found => Room::Same,
            Some(_) => Room::Other,
            None => Room::Unknown,
        };
        let checkpoint = checkpoint.and_then(|note| note.parse::<Checkpoint>().ok());
        let key = match (self.log_name.as_deref(), checkpoint.as_ref().map(Checkpoint::origin)) {
            (Some(name), Some(origin)) if origin == name || release_time(name, origin).is_some() => LogKey::Own,
            (None, None) => LogKey::None,
            _ => LogKey::Other,
        };
        Ok(Facts { room, key, has_no_leaves, has_lost: has_lost_head || has_lost_staff_record })
    }

    /// Accepts the instance for a running dealer, or holds the dealer.
    fn apply(&self, inspection: &Inspection) -> Result<Instance, StoreError> {
        let Some(hold) = &inspection.hold else {
            self.accept(inspection);
            let hold = self.hold.borrow();
            return hold
                .as_ref()
                .map_or(Ok(inspection.stamps.instance), |it| Err(StoreError::RoomHeld(it.to_string())));
        };

        let mut memory = self.memory.lock();
        memory.accepted = None;
        if *hold == Hold::Elsewhere
            && memory.elsewhere_since.get_or_insert_with(Stopwatch::start).elapsed() < TIME_FOR_OTHER_STAMPS
        {
            return Err(StoreError::Unreachable("it was promoted, and no other dealer has used it yet".to_owned()));
        }
        self.hold.send_if_modified(|first| first.is_none() && first.replace(hold.clone()).is_none());
        Err(StoreError::RoomHeld(hold.to_string()))
    }

    fn accept(&self, Inspection { began, stamps, comparison, .. }: &Inspection) {
        let mut memory = self.memory.lock();
        if self.hold.borrow().is_some() {
            return;
        }

        let is_primary = !stamps.instance.is_standby;
        memory.accepted = Some((stamps.instance, *began));
        let served = memory.served.get_or_insert(Served { release: stamps.last_release(), has_had_primary: false });
        let is_first_primary = is_primary && !served.has_had_primary;
        served.has_had_primary |= is_primary;

        if is_first_primary {
            let store = self.store.parts().stamps;
            let kept = memory.witness.take().filter(|_| *comparison == Comparison::Extends).unwrap_or_default();
            memory.witness = Some(Witness { address: store.address(), release: stamps.last_release(), ..kept });
        }
    }

    /// Stores this dealer's stamp, or a loss that it has proved. A suspicion is never stored, so that a dealer with a
    /// wrong setting cannot stop the room.
    async fn store_verdict(&self, Inspection { stamps, hold, .. }: &Inspection) -> Result<(), StoreError> {
        match hold {
            None if stamps.needs_stamp => self.store.parts().stamps.add_stamp(stamps, None).await,
            Some(Hold::Lost(cause)) if stamps.lost.is_none() => {
                self.store.parts().stamps.add_stamp(stamps, Some(cause)).await
            }
            _ => Ok(()),
        }
    }
}
