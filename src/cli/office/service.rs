//! Calls the service with a timeout and retries, and reads lists page by page.

use std::time::Duration;

use anyhow::anyhow;
use tokio::time::{sleep, timeout};

use crate::cli::args::access::AccessArgs;
use crate::cli::args::currencies::{DealerTooOld, SelectedCurrency};
use crate::cli::output::warn;
use crate::client::{Address, Call, Client, Code, FailedCall, ListCall, Pager, Reason};
use crate::engine::Currency;
use crate::pb;
use crate::pb::ErrorReason;

/// The maximum page size that the service allows.
const PAGE_SIZE: i32 = 1000;
/// The delays before each retry. They add up to more than one second, which is how long a rate limit takes to reset.
const RETRY_DELAYS_MS: [u64; 3] = [100, 400, 1500];
const DEFAULT_TIMEOUT: Duration = Duration::from_mins(1);

#[derive(Clone, Debug, clap::Args)]
#[command(next_help_heading = "Connection")]
pub(in crate::cli) struct ServiceArgs {
    /// The address of the service.
    #[arg(long, value_name = "HOST:PORT", default_value = "127.0.0.1:50051")]
    connect: Address,
    /// How many seconds to wait for each response. The default is 60, or 900 for the reports `results`,
    /// `suspicious`, `quick-losses`, `books`, `statement` and `balances`.
    #[arg(long, value_name = "SECONDS", value_parser = clap::value_parser!(u64).range(1..=86_400))]
    timeout: Option<u64>,
    #[command(flatten)]
    access: AccessArgs,
}

impl ServiceArgs {
    pub(super) async fn connect(&self) -> anyhow::Result<Service> {
        self.connect_with_timeout(DEFAULT_TIMEOUT).await
    }

    /// Connects to the service. The timeout is `--timeout` if given, and `default` otherwise.
    pub(super) async fn connect_with_timeout(&self, default: Duration) -> anyhow::Result<Service> {
        let call_timeout = self.timeout.map_or(default, Duration::from_secs);
        let connected = timeout(call_timeout, self.access.connect(&self.connect)).await;
        let client = connected.map_err(|_| timeout_error(&self.connect, call_timeout))??;
        Ok(Service { client, address: self.connect.to_string(), call_timeout })
    }
}

fn timeout_error(address: &impl std::fmt::Display, call_timeout: Duration) -> FailedCall {
    let message = format!("the service at {address} did not respond within {call_timeout:?}: try a longer --timeout");
    FailedCall::new(Reason::DeadlineExceeded, true, &message)
}

/// A connection to a service.
pub(super) struct Service {
    client: Client,
    address: String,
    call_timeout: Duration,
}

impl Service {
    /// Sends a request, and retries if the service is busy or the connection is lost.
    pub async fn call<C: Call>(&self, request: C) -> anyhow::Result<C::Response> {
        let mut delays = RETRY_DELAYS_MS.into_iter();
        loop {
            let response = timeout(self.call_timeout, Box::pin(request.clone().send(self.client.clone()))).await;
            let response = response.map(|response| response.map_err(FailedCall::from));
            match (response.map_err(|_| timeout_error(&self.address, self.call_timeout))?, delays.next()) {
                (Ok(response), _) => return Ok(response),
                (Err(failed), Some(delay)) if failed.again => sleep(Duration::from_millis(delay)).await,
                (Err(failed), _) => return Err(self.add_error_context(failed)),
            }
        }
    }

    fn add_error_context(&self, failed: FailedCall) -> anyhow::Error {
        let service = format!("the service at {}", self.address);
        match failed.reason {
            // A dealer reports an unknown method with an error reason, but a proxy sends only the gRPC status code.
            Reason::Stated(ErrorReason::MethodNotFound) => {
                DealerTooOld(format!("{service} is too old for this command: upgrade it")).into()
            }
            Reason::Code(Code::Unimplemented) => {
                anyhow!(failed).context(format!("{service} is too old for this command: upgrade it"))
            }
            _ => anyhow!(failed).context(service),
        }
    }

    /// Fetches the first page of a list. Returns the response without its rows, and a pager that yields up to `limit`
    /// rows, starting with those of the first page.
    pub async fn list<L: ListCall>(&self, request: L, limit: usize) -> anyhow::Result<(L::Response, Pages<'_, L>)> {
        let mut pages = Pages {
            service: self,
            pager: Pager::new(request),
            rows: Vec::new(),
            damaged: Vec::new(),
            remaining: limit,
        };
        let first = pages.fetch_page().await?;
        Ok((first, pages))
    }

    /// Explains an empty result by failing if there is no such table. Any other error must not fail the command,
    /// because a cashier may list a table's transfers without reading the table.
    pub async fn refuse_unknown_table(&self, table_id: &str) -> anyhow::Result<()> {
        let request = pb::GetTableRequest { table_id: table_id.to_owned(), ..Default::default() };
        let Err(error) = self.call(request).await else { return Ok(()) };
        match error.downcast_ref().map(|failed: &FailedCall| failed.reason.stated()) {
            Some(ErrorReason::TableNotFound) => return Err(error),
            Some(ErrorReason::NotAllowed) => {
                warn("check the table's ID: your role cannot see whether that table exists");
            }
            _ => {}
        }
        Ok(())
    }

    pub async fn select_currency(&self, given: Option<&Currency>) -> anyhow::Result<SelectedCurrency> {
        SelectedCurrency::resolve(given, |request| self.call(request)).await
    }
}

/// The remaining rows of a list.
pub(super) struct Pages<'a, L: ListCall> {
    pub service: &'a Service,
    pager: Pager<L>,
    /// Rows that have been fetched but not yet returned.
    rows: Vec<L::Row>,
    /// The IDs or descriptions of the rows that the service could not read.
    pub damaged: Vec<String>,
    /// How many more rows the limit allows.
    remaining: usize,
}

impl<L: ListCall> Pages<'_, L> {
    /// Returns the next non-empty batch of rows, or `None` at the end of the list or at the limit.
    pub async fn next(&mut self) -> anyhow::Result<Option<Vec<L::Row>>> {
        // A page can be empty even though more pages follow.
        while self.rows.is_empty() && !self.pager.is_done() {
            self.fetch_page().await?;
        }
        let count = self.rows.len().min(self.remaining);
        self.remaining -= count;
        Ok((count > 0).then(|| self.rows.drain(..count).collect()))
    }

    /// Returns whether the list is known to have no rows, not even unreadable ones. Call this only before `next`.
    pub fn is_empty(&self) -> bool {
        self.rows.is_empty() && self.pager.is_done() && self.damaged.is_empty()
    }

    /// Returns whether the limit truncated the list. Call this only after `next` has returned `None`.
    pub fn has_more(&self) -> bool {
        !self.rows.is_empty()
    }

    async fn fetch_page(&mut self) -> anyhow::Result<L::Response> {
        // Request one row beyond the limit to detect truncation. A page token alone does not prove that more rows
        // exist.
        let size = i32::try_from(self.remaining.saturating_add(1)).unwrap_or(PAGE_SIZE).min(PAGE_SIZE);
        self.pager.set_page_size(size);
        let response = self.pager.next(|request| self.service.call(request)).await;

        // `ListTransfers` fails at a damaged row, but its error includes a page token to resume from.
        if let Some(failed) = response.as_ref().err().and_then(|error| error.downcast_ref::<FailedCall>())
            && let Some(token) = failed.facts.get("nextPageToken")
        {
            self.pager.continue_at(token);
            self.damaged.push(format!("a row ({})", failed.message));
            return Ok(L::Response::default());
        }

        let mut response = response?.unwrap_or_default();
        self.rows = L::take_rows(&mut response);
        self.damaged.extend_from_slice(L::damaged_ids(&response));
        Ok(response)
    }
}
