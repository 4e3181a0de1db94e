//! The list commands: `tables`, `hands`, `wallets`, `transfers`, `payments`, `table-history` and `staff-records`.

use jiff::tz::TimeZone;

use super::names::{TableNames, resolve_table_id};
use super::options::{Format, ListArgs, ListCurrencyArgs};
use super::printer::ListLayout;
use super::service::{Pages, Service, ServiceArgs};
use crate::cli::args::currencies::SelectedCurrency;
use crate::cli::args::times::PeriodArgs;
use crate::cli::args::{parse_owner, times};
use crate::cli::output::{advise, warn};
use crate::client::ListCall;
use crate::engine::PlayerId;
use crate::ledger::Party;
use crate::lists::{books, records};
use crate::pb;

#[derive(Clone, Debug, clap::Args)]
struct FilterArgs {
    /// Filter by player.
    #[arg(long, value_name = "PLAYER_ID", value_parser = parse_owner)]
    player: Option<PlayerId>,
    #[command(flatten)]
    currency: ListCurrencyArgs,
}

impl FilterArgs {
    fn player_id(&self) -> String {
        self.player.as_ref().map_or_default(ToString::to_string)
    }

    /// Returns the currency to list, or `None` for all currencies.
    async fn select_currency(
        &self,
        service: &Service,
        list: &ListArgs,
        has_table: bool,
    ) -> anyhow::Result<Option<SelectedCurrency>> {
        let selected = self.currency.select(service, list.format(), has_table || self.player.is_some()).await?;
        // A table may be in any currency, unless one is named.
        Ok(selected.filter(|selected| !has_table || !selected.name.is_empty()))
    }

    /// Fetches the first page of a list, and fails if it is empty because the currency is unknown.
    async fn list<'a, L: ListCall>(
        &self,
        service: &'a Service,
        request: L,
        limit: usize,
    ) -> anyhow::Result<Pages<'a, L>> {
        let (_, pages) = service.list(request, limit).await?;
        if pages.is_empty() {
            self.currency.refuse_if_unused(service).await?;
        }
        Ok(pages)
    }

    /// Warns a player who has named nobody that the service shows only their own rows. A failed call must not fail
    /// the command, because the list has been read.
    async fn warn_if_narrowed(&self, service: &Service) {
        if self.player.is_none()
            && let Ok(pb::GetServerInfoResponse { player_id, .. }) = service.call(pb::GetServerInfoRequest {}).await
            && !player_id.is_empty()
        {
            warn(&format!("you are the player {player_id}, so this is the list of --player {player_id}"));
        }
    }

    fn wallets_request(&self, currency: Option<&str>) -> pb::ListWalletsRequest {
        pb::ListWalletsRequest {
            player_id: self.player_id(),
            currency: currency.unwrap_or_default().to_owned(),
            all_currencies: currency.is_none(),
            ..Default::default()
        }
    }

    fn list_layout(&self, noun: &str, currency: Option<&SelectedCurrency>) -> ListLayout {
        let layout = |subject: &str| ListLayout::new(subject, currency);
        match &self.player {
            Some(player) => layout(&format!("{noun} of {player}")).with_player_hints(&[player]),
            None => layout(noun),
        }
    }
}

fn name_of(selected: Option<&SelectedCurrency>) -> Option<&str> {
    selected.map(|selected| selected.name.as_str())
}

/// Resolves `table`, which is an ID or a name, to a table ID.
async fn find_table(service: &Service, table: Option<&str>, currency: Option<&str>) -> anyhow::Result<Option<String>> {
    match table {
        Some(table) => resolve_table_id(service, table, currency).await.map(Some),
        None => Ok(None),
    }
}

/// Options of `tables`.
#[derive(Clone, Debug, clap::Args)]
pub(in crate::cli) struct TablesArgs {
    #[command(flatten)]
    filter: FilterArgs,
    /// Include closed tables, whose seats can still hold chips.
    #[arg(long)]
    include_closed: bool,
    #[command(flatten)]
    list: ListArgs,
    #[command(flatten)]
    service: ServiceArgs,
}

/// Prints the tables.
pub(in crate::cli) async fn list_tables(args: &TablesArgs) -> anyhow::Result<u8> {
    let filter = &args.filter;
    let service = args.service.connect().await?;

    let selected = filter.select_currency(&service, &args.list, false).await?;
    let currency = name_of(selected.as_ref());
    let request = pb::ListTablesRequest {
        player_id: filter.player_id(),
        include_closed: args.include_closed,
        currency: currency.unwrap_or_default().to_owned(),
        all_currencies: currency.is_none(),
        ..Default::default()
    };
    let with_settings = |mut table: pb::TableSummary| (table.settings.take().unwrap_or_default(), table);
    if filter.player.is_some() && !args.include_closed {
        warn_of_closed_seats(&service, request.clone()).await?;
    }
    let pages = filter.list(&service, request, args.list.limit()).await?;

    let mut layout = filter.list_layout("Tables", selected.as_ref());
    if let Some(player) = &filter.player
        && pages.is_empty()
        && has_wallet(&service, filter.wallets_request(currency)).await
    {
        let tables = if args.include_closed { "any table" } else { "an open table" };
        let scope = if currency.is_none() { "" } else { " in this currency" };
        advise(&format!("{player} has a wallet, but no seat at {tables}{scope}"));
        layout = layout.without_hints();
    }
    layout
        .print(args.list.format(), records::TABLES, pages, |page| Ok(page.into_iter().map(with_settings).collect()))
        .await
}

/// Whether the player is known to have a wallet, which rules out a typo. A failed call must not fail the command,
/// because the answer only selects a hint.
async fn has_wallet(service: &Service, request: pb::ListWalletsRequest) -> bool {
    service.call(request).await.is_ok_and(|response| !response.wallets.is_empty())
}

/// Warns if the list of a player's open tables leaves out one of their seats.
async fn warn_of_closed_seats(service: &Service, request: pb::ListTablesRequest) -> anyhow::Result<()> {
    let (_, mut pages) = service.list(pb::ListTablesRequest { include_closed: true, ..request }, usize::MAX).await?;
    while let Some(tables) = pages.next().await? {
        if tables.iter().any(|table| table.status() == pb::TableStatus::Closed) {
            warn("the player has a seat at a closed table, which can still hold chips: add --include-closed");
            break;
        }
    }
    Ok(())
}

/// Options of `hands`.
#[derive(Clone, Debug, clap::Args)]
#[command(after_help = "\
Hands are selected by their start time. Without --limit, text output lists the newest 50 hands, and CSV and JSON list
all hands. `razz-dealer show HAND_ID` shows one hand. `razz-dealer report --help` explains times and exit codes.")]
pub(in crate::cli) struct HandsArgs {
    /// Filter by table ID or name. The table may be in any currency, so --currency is not needed.
    #[arg(long, value_name = "TABLE")]
    table: Option<String>,
    #[command(flatten)]
    filter: FilterArgs,
    #[command(flatten)]
    period: PeriodArgs,
    #[command(flatten)]
    list: ListArgs,
    #[command(flatten)]
    service: ServiceArgs,
}

/// Prints the hands.
pub(in crate::cli) async fn list_hands(args: &HandsArgs) -> anyhow::Result<u8> {
    let period = args.period.resolve(args.list.format().shows_zone())?;
    let filter = &args.filter;
    let service = args.service.connect().await?;

    let selected = filter.select_currency(&service, &args.list, args.table.is_some()).await?;
    let currency = name_of(selected.as_ref());
    let table_id = find_table(&service, args.table.as_deref(), currency).await?;

    let [start_time, end_time] = period.bounds();
    let wanted = pb::HandFilter {
        player_id: filter.player_id(),
        table_id: table_id.clone().unwrap_or_default(),
        start_time,
        end_time,
        currency: currency.unwrap_or_default().to_owned(),
        all_currencies: currency.is_none(),
    };
    let request = pb::ListHandsRequest { filter: Some(wanted), ..Default::default() };
    let pages = filter.list(&service, request, args.list.hand_limit()).await?;
    filter.warn_if_narrowed(&service).await;
    if let Some(table_id) = table_id.filter(|_| pages.is_empty()) {
        service.refuse_unknown_table(&table_id).await?;
    }

    let layout = filter.list_layout("Hands", selected.as_ref()).with_period(&period);
    layout.print(args.list.format(), records::HANDS, pages, Ok).await
}

/// Options of `wallets`.
#[derive(Clone, Debug, clap::Args)]
#[command(after_help = "A balance excludes the player's chips at tables. `razz-dealer report books` totals all chips.")]
pub(in crate::cli) struct WalletsArgs {
    #[command(flatten)]
    filter: FilterArgs,
    #[command(flatten)]
    list: ListArgs,
    #[command(flatten)]
    service: ServiceArgs,
}

/// Prints the wallets.
pub(in crate::cli) async fn list_wallets(args: &WalletsArgs) -> anyhow::Result<u8> {
    let filter = &args.filter;
    let service = args.service.connect().await?;
    let selected = filter.select_currency(&service, &args.list, false).await?;
    let pages = filter.list(&service, filter.wallets_request(name_of(selected.as_ref())), args.list.limit()).await?;
    filter.warn_if_narrowed(&service).await;
    filter.list_layout("Wallets", selected.as_ref()).print(args.list.format(), records::WALLETS, pages, Ok).await
}

/// Options of `transfers`.
#[derive(Clone, Debug, clap::Args)]
#[command(group(clap::ArgGroup::new("subject").args(["player", "table"]).required(true).multiple(true)))]
#[command(after_help = "\
Transfers are listed newest first. The Amount and Balance columns refer to the wallet, and exclude chips at tables.
The By column is filled in only if you have the role auditor or operator. --player also takes house and 'prize pool'.")]
pub(in crate::cli) struct TransfersArgs {
    /// Filter by table ID or name. The table may be in any currency, so --currency is not needed.
    #[arg(long, value_name = "TABLE")]
    table: Option<String>,
    #[command(flatten)]
    filter: FilterArgs,
    #[command(flatten)]
    period: PeriodArgs,
    #[command(flatten)]
    list: ListArgs,
    #[command(flatten)]
    service: ServiceArgs,
}

/// Prints the transfers.
pub(in crate::cli) async fn list_transfers(args: &TransfersArgs) -> anyhow::Result<u8> {
    let period = args.period.resolve(args.list.format().shows_zone())?;
    let filter = &args.filter;
    let service = args.service.connect().await?;

    let selected = filter.select_currency(&service, &args.list, args.table.is_some()).await?;
    let currency = name_of(selected.as_ref());
    let table_id = find_table(&service, args.table.as_deref(), currency).await?;

    let [start_time, end_time] = period.bounds();
    let request = pb::ListTransfersRequest {
        player_id: filter.player_id(),
        table_id: table_id.clone().unwrap_or_default(),
        start_time,
        end_time,
        currency: currency.unwrap_or_default().to_owned(),
        all_currencies: currency.is_none(),
        ..Default::default()
    };
    let pages = filter.list(&service, request, args.list.limit()).await?;
    filter.warn_if_narrowed(&service).await;
    if let Some(table_id) = table_id.filter(|_| pages.is_empty()) {
        service.refuse_unknown_table(&table_id).await?;
    }

    let layout = filter.list_layout("Transfers", selected.as_ref()).with_period(&period);
    let is_short = args.list.format() == Format::Csv && Party::of(&filter.player_id()) == Party::Player;
    let columns = if is_short { records::TRANSFERS } else { records::ALL_TRANSFER_COLUMNS };
    layout.print(args.list.format(), columns, pages, Ok).await
}

/// Options of `payments`.
#[derive(Clone, Debug, clap::Args)]
#[command(after_help = "\
With --caller, the list also has this caller's payments from and to the house and the prize pool. Only the
roles auditor and operator see the Caller column, and may use --caller.")]
pub(in crate::cli) struct PaymentsArgs {
    /// Filter by the name in the caller's token or certificate.
    #[arg(long, value_name = "NAME", value_parser = clap::builder::NonEmptyStringValueParser::new())]
    caller: Option<String>,
    /// Also list the payments between wallets, such as bonuses, entries and prizes.
    #[arg(long)]
    all_types: bool,
    #[command(flatten)]
    currency: ListCurrencyArgs,
    #[command(flatten)]
    period: PeriodArgs,
    #[command(flatten)]
    list: ListArgs,
    #[command(flatten)]
    service: ServiceArgs,
}

/// Prints the deposits and withdrawals.
pub(in crate::cli) async fn list_payments(args: &PaymentsArgs) -> anyhow::Result<u8> {
    let period = args.period.resolve(args.list.format().shows_zone())?;
    let service = args.service.connect().await?;

    let selected = args.currency.select(&service, args.list.format(), args.caller.is_some()).await?;
    let currency = name_of(selected.as_ref());
    let [start_time, end_time] = period.bounds();
    let request = pb::ListPaymentsRequest {
        start_time,
        end_time,
        currency: currency.unwrap_or_default().to_owned(),
        all_currencies: currency.is_none(),
        caller_name: args.caller.clone().unwrap_or_default(),
        include_house_payments: args.all_types || args.caller.is_some(),
        ..Default::default()
    };
    let (_, pages) = service.list(request, args.list.limit()).await?;
    if pages.is_empty() {
        args.currency.refuse_if_unused(&service).await?;
    }

    let mut layout = match &args.caller {
        Some(caller) => ListLayout::new(&format!("Payments by {caller}"), selected.as_ref())
            .with_hint("the spelling of the caller's name (case matters)"),
        None => ListLayout::new("Payments", selected.as_ref()),
    };
    if args.period.is_limited() {
        layout = layout.with_hint("the period");
    }
    if currency.is_some() {
        layout = layout.with_hint("the other currencies, with --all-currencies");
    }
    let layout = layout.with_period(&period);
    layout.print(args.list.format(), books::PAYMENTS, pages, Ok).await
}

/// Options of `table-history`.
#[derive(Clone, Debug, clap::Args)]
#[command(after_help = "Requires the role auditor or operator. `razz-dealer hands --table TABLE` lists the hands.")]
pub(in crate::cli) struct TableHistoryArgs {
    /// The ID or name of the table.
    #[arg(value_name = "TABLE")]
    table: String,
    /// The time zone for all times, such as Europe/Berlin. The default is this machine's time zone.
    #[arg(long, value_name = "ZONE", value_parser = times::parse)]
    time_zone: Option<TimeZone>,
    #[command(flatten)]
    list: ListArgs,
    #[command(flatten)]
    service: ServiceArgs,
}

/// Prints the changes to a table.
pub(in crate::cli) async fn list_table_history(args: &TableHistoryArgs) -> anyhow::Result<u8> {
    let service = args.service.connect().await?;
    let table_id = resolve_table_id(&service, &args.table, None).await?;
    let mut names = TableNames::default();
    names.look_up(&service, vec![table_id.clone()]).await?;
    let layout = ListLayout::new(&format!("History of table {}", names.label(&table_id)), None)
        .with_time_zone(args.time_zone.clone().unwrap_or_else(times::system_zone));
    let request = pb::ListTableChangesRequest { table_id, ..Default::default() };
    let (_, pages) = service.list(request, args.list.limit()).await?;
    layout.print(args.list.format(), records::TABLE_CHANGES, pages, Ok).await
}

/// Options of `staff-records`.
#[derive(Clone, Debug, clap::Args)]
#[command(after_help = "\
For a player, the Kind and Withdrawals columns show the combined effect of all their cases. The Case status column shows
what was requested for that case: open, blocking (open, with withdrawals blocked) or ended.

Staff records are not in the signed log. Only `reconcile --state` detects a changed or deleted record.")]
pub(in crate::cli) struct StaffRecordsArgs {
    /// Filter by what a record is about, not by who made it: a player ID, a revoked caller's name or a table ID.
    #[arg(long)]
    subject: Option<String>,
    /// The time zone for all times, such as Europe/Berlin. The default is this machine's time zone.
    #[arg(long, value_name = "ZONE", value_parser = times::parse)]
    time_zone: Option<TimeZone>,
    /// Add the case ID and status columns to CSV output. Text and JSON output always include them.
    #[arg(long)]
    with_cases: bool,
    #[command(flatten)]
    list: ListArgs,
    #[command(flatten)]
    service: ServiceArgs,
}

/// Prints the staff records.
pub(in crate::cli) async fn list_staff_records(args: &StaffRecordsArgs) -> anyhow::Result<u8> {
    let layout = match &args.subject {
        Some(subject) => ListLayout::new(&format!("Staff records about {subject}"), None)
            .with_hint("the spelling of the subject (case matters, and a pause's subject is its table ID)"),
        None => ListLayout::new("Staff records", None),
    };
    let service = args.service.connect().await?;
    let request =
        pb::ListStaffRecordsRequest { subject: args.subject.clone().unwrap_or_default(), ..Default::default() };
    let (_, pages) = service.list(request, args.list.limit()).await?;
    let layout = layout.with_time_zone(args.time_zone.clone().unwrap_or_else(times::system_zone));
    let columns = records::staff_record_columns(args.with_cases || !matches!(args.list.format(), Format::Csv));
    layout.print(args.list.format(), columns, pages, Ok).await
}
