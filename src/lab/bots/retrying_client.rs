//! The API client of the bots, which retries each call until it succeeds or fails permanently.

use std::time::Duration;

use crate::client::{Client, FailedCall, Request, SuccessfulCall};
use crate::pb;

const TIMEOUT: Duration = Duration::from_secs(5);
/// The delay before the first retry. It doubles with each retry, up to `LONGEST_PAUSE`.
const FIRST_PAUSE: Duration = Duration::from_millis(50);
const LONGEST_PAUSE: Duration = Duration::from_secs(2);

/// A client that generates request IDs and retries failed calls.
pub(super) struct RetryingClient {
    client: Client,
    /// A prefix that distinguishes this run's request IDs from those of other runs.
    run_id: u64,
    request_count: u64,
}

impl RetryingClient {
    pub const fn new(client: Client, run_id: u64) -> RetryingClient {
        RetryingClient { client, run_id, request_count: 0 }
    }

    pub const fn inner(&self) -> &Client {
        &self.client
    }

    /// Returns a new request ID.
    pub fn next_request_id(&mut self) -> String {
        self.request_count += 1;
        format!("{:016x}-{}", self.run_id, self.request_count)
    }

    /// Returns a fixed request ID for an operation that must happen only once per run.
    pub fn fixed_request_id(&self, operation: &str) -> String {
        format!("{:016x}-{operation}", self.run_id)
    }

    /// Sends a request, and retries until it succeeds or fails permanently. The request takes effect at most once.
    pub async fn send(&mut self, request: &Request) -> Result<SuccessfulCall, FailedCall> {
        let mut pause = FIRST_PAUSE;
        loop {
            match request.send(&mut self.client, TIMEOUT).await {
                Err(failed) if failed.again => tokio::time::sleep(pause).await,
                result => return result,
            }
            pause = LONGEST_PAUSE.min(pause * 2);
        }
    }

    /// Sends a request that brings `amount` chips to the table. If the player's wallet in `currency` has too few,
    /// deposits the difference and retries.
    pub async fn buy_chips(
        &mut self,
        player: &str,
        currency: &str,
        mut amount: i64,
        request: impl Fn(i64) -> Request,
    ) -> Result<SuccessfulCall, FailedCall> {
        loop {
            let failed = match self.send(&request(amount)).await {
                Err(failed) => failed,
                done => return done,
            };

            match (failed.reason.as_str(), failed.number("balance"), failed.number("min")) {
                ("BALANCE_TOO_LOW", Some(balance), _) if balance < amount => {
                    let player_id = player.to_owned();
                    let request_id = self.next_request_id();
                    let deposit = pb::DepositRequest {
                        player_id,
                        amount: amount - balance,
                        currency: currency.to_owned(),
                        request_id,
                        ..Default::default()
                    };
                    self.send(&Request::Deposit(deposit)).await?;
                }
                // A player who returns soon after leaving must bring at least the chips that they left with.
                ("BUY_IN_OUT_OF_RANGE", _, Some(min)) if min > amount => amount = min,
                _ => return Err(failed),
            }
        }
    }
}
