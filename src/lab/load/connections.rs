//! Connections to the services under test. Each call goes to a random service. After a temporary failure, the call is
//! retried, at another service if there is one.

use std::time::Duration;

use anyhow::Context;

use super::CALLERS_PER_CONNECTION;
use super::report::Metrics;
use crate::client::{Address, Client, FailedCall, Request, SuccessfulCall};
use crate::lab::players::Dice;
use crate::world::World;

const CALL_TIMEOUT: Duration = Duration::from_secs(10);
/// How long a request is retried before the run fails, in microseconds.
const RETRY_TIMEOUT: i64 = 60_000_000;
/// The delay before the first retry. It doubles with each retry, up to `LONGEST_PAUSE`.
const FIRST_PAUSE: Duration = Duration::from_millis(20);
const LONGEST_PAUSE: Duration = Duration::from_millis(500);

/// The connections of one caller, one to each address.
pub(super) struct Connections {
    clients: Vec<Client>,
    /// Chooses the connection for each call.
    dice: Dice,
    clock: World,
}

impl Connections {
    /// Creates the connections for `callers` callers, indexed by caller.
    pub fn for_callers(callers: u32, addresses: &[Address], seed: u64, clock: &World) -> Vec<Connections> {
        let mut clients = Vec::new();
        let mut connections = Vec::with_capacity(callers as usize);
        for caller in 0..callers {
            if caller.is_multiple_of(CALLERS_PER_CONNECTION) {
                clients = addresses.iter().cloned().map(Client::lazy).collect();
            }
            let dice = Dice::new(seed, u64::from(caller));
            connections.push(Connections { clients: clients.clone(), dice, clock: clock.clone() });
        }
        connections
    }

    /// Sends a request, and retries after temporary failures. The inner error means that the service rejected the
    /// request.
    ///
    /// # Errors
    /// If the request still fails after a minute of retries.
    pub async fn send(
        &mut self,
        request: &Request,
        metrics: &Metrics,
    ) -> anyhow::Result<Result<SuccessfulCall, FailedCall>> {
        let start = self.clock.now();
        let mut last = None;
        let mut pause = FIRST_PAUSE;

        loop {
            let index = self.choose_connection(last);
            let failed = match request.send(&mut self.clients[index], CALL_TIMEOUT).await {
                Err(failed) if failed.again => failed,
                result => return Ok(result),
            };

            metrics.count_retry(&failed.reason);
            if self.clock.now() - start > RETRY_TIMEOUT {
                return Err(failed).context("the service has not responded for a minute");
            }

            tokio::time::sleep(pause).await;
            last = Some(index);
            pause = LONGEST_PAUSE.min(pause * 2);
        }
    }

    /// Returns the index of a random connection other than `last`, unless there is only one connection.
    fn choose_connection(&mut self, last: Option<usize>) -> usize {
        let others = self.clients.len() - usize::from(last.is_some());
        if others == 0 {
            return 0;
        }
        // The conversion cannot fail, because the result is below the number of connections.
        let drawn = usize::try_from(self.dice.below(others as u64)).unwrap_or_default();
        drawn + usize::from(last.is_some_and(|last| drawn >= last))
    }
}
