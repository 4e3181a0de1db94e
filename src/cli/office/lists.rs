//! `razz-dealer tables`, `hands` and `wallets`.

use uuid::Uuid;

use super::columns::Cell::{self, Absent, Currency, Ids, Integer, TableName};
use super::columns::{Column, detail, shown};
use super::names::TableNames;
use super::options::{CurrencyArgs, ListArgs, PeriodArgs};
use super::printer::Frame;
use super::service::ServiceArgs;
use crate::cli::args::parse_player;
use crate::engine::PlayerId;
use crate::pb;

#[derive(Clone, Debug, clap::Args)]
struct FilterArgs {
    /// Only those of this player.
    #[arg(long, value_name = "PLAYER_ID", value_parser = parse_player)]
    player: Option<PlayerId>,
    #[command(flatten)]
    currency: CurrencyArgs,
    /// Those in all currencies.
    #[arg(long, conflicts_with = "currency")]
    all_currencies: bool,
}

impl FilterArgs {
    fn player_id(&self) -> String {
        self.player.as_ref().map(ToString::to_string).unwrap_or_default()
    }

    /// `None` means all currencies.
    fn one_currency(&self) -> Option<&str> {
        (!self.all_currencies).then(|| self.currency.name())
    }

    fn frame(&self, noun: &str, currency: Option<&str>) -> Frame {
        match &self.player {
            Some(player) => Frame::new(&format!("{noun} of {player}"), currency).of_players(),
            None => Frame::new(noun, currency),
        }
    }
}

/// People see this column only if the title names no currency.
fn currency_column<R>(in_title: Option<&str>, cell: fn(&R) -> Cell) -> Column<R> {
    Column { key: "currency", heading: in_title.is_none().then_some("Currency"), cell }
}

/// Options of `tables`.
#[derive(Clone, Debug, clap::Args)]
pub(in crate::cli) struct TablesArgs {
    #[command(flatten)]
    filter: FilterArgs,
    /// Closed tables too.
    #[arg(long)]
    include_closed: bool,
    #[command(flatten)]
    list: ListArgs,
    #[command(flatten)]
    service: ServiceArgs,
}

/// Prints the tables.
pub(in crate::cli) async fn tables(args: &TablesArgs) -> anyhow::Result<u8> {
    let (filter, service) = (&args.filter, args.service.connect().await?);
    let request = pb::ListTablesRequest {
        player_id: filter.player_id(),
        include_closed: args.include_closed,
        currency: filter.currency.name().to_owned(),
        all_currencies: filter.all_currencies,
        ..Default::default()
    };
    let columns: [Column<(pb::TableSettings, pb::TableSummary)>; _] = [
        shown("table_id", "Id", |(_, table)| Cell::text(&table.table_id)),
        shown("table_name", "Name", |(settings, _)| Cell::text(&settings.display_name)),
        shown("status", "Status", |(_, table)| Cell::text(table_status(table))),
        currency_column(filter.one_currency(), |(settings, _)| Currency(settings.currency.clone())),
        // For a tournament, the list has only the stakes of the first level. They would pass for the present ones.
        shown("small_bet", "Small bet", |(settings, _)| {
            small_bet(settings.stakes.filter(|_| settings.tournament.is_none()))
        }),
        shown("seat_count", "Seats", |(settings, _)| Integer(settings.seat_count.into())),
        shown("player_ids", "Players", |(_, table)| Ids(table.player_ids.clone())),
    ];
    let row = |mut table: pb::TableSummary| {
        let settings = table.settings.take().unwrap_or_default();
        service.check_currency(filter.currency.name(), &settings.currency).map(|()| (settings, table))
    };
    let (_, pages) = service.list(request, args.list.limit()).await?;
    let frame = filter.frame("Tables", filter.one_currency());
    frame.print(args.list.format(), &columns, pages, |page| page.into_iter().map(row).collect()).await
}

fn table_status(table: &pb::TableSummary) -> &'static str {
    match table.status() {
        pb::TableStatus::Open if table.closing => "closing",
        pb::TableStatus::Open => "open",
        pb::TableStatus::Closed => "closed",
        pb::TableStatus::Unspecified => "unknown",
    }
}

fn small_bet(stakes: Option<pb::Stakes>) -> Cell {
    stakes.map_or(Absent, |stakes| Integer(stakes.small_bet))
}

/// Options of `hands`.
#[derive(Clone, Debug, clap::Args)]
#[command(after_help = "\
A hand counts at the time when it began. Without --limit, the text has the newest 50 hands, and CSV and JSON have all.
`razz-dealer show HAND_ID` shows one of them.")]
pub(in crate::cli) struct HandsArgs {
    /// Only those of the table with this id or name. It needs no --currency.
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
pub(in crate::cli) async fn hands(args: &HandsArgs) -> anyhow::Result<u8> {
    let period = args.period.resolve(args.list.format())?;
    let (filter, service) = (&args.filter, args.service.connect().await?);
    // Without --currency, a table may have any currency.
    let currency = filter.one_currency().filter(|name| args.table.is_none() || !name.is_empty());
    let id_or_name = args.table.as_deref().map(|text| Uuid::try_parse(text).map_err(|_| text));
    let (table_id, names) = match id_or_name.transpose() {
        Err(name) => {
            let names = TableNames::all(&service, currency).await?;
            (names.find(name)?, names)
        }
        Ok(id) => (id.map(|id| id.to_string()).unwrap_or_default(), TableNames::newest(&service, currency).await?),
    };
    let [start_time, end_time] = period.bounds();
    let wanted = pb::HandFilter {
        player_id: filter.player_id(),
        table_id,
        start_time,
        end_time,
        currency: filter.currency.name().to_owned(),
        all_currencies: filter.all_currencies,
    };
    let columns: [Column<pb::HandSummary>; _] = [
        shown("hand_id", "Id", |hand| Cell::text(&hand.hand_id)),
        shown("start_time", "Began", |hand| Cell::time(hand.start_time)),
        detail("end_time", |hand| Cell::time(hand.end_time)),
        detail("table_id", |hand| Cell::text(&hand.table_id)),
        shown("table_name", "Table", |hand| TableName(hand.table_id.clone())),
        shown("hand_number", "Hand", |hand| Integer(hand.hand_number.into())),
        shown("status", "Status", |hand| Cell::text(hand_status(hand.status()))),
        currency_column(currency, |hand| Currency(hand.currency.clone())),
        detail("small_bet", |hand| small_bet(hand.stakes)),
        shown("total_pot", "Pot", |hand| Integer(hand.total_pot)),
        shown("rake", "Rake", |hand| Integer(hand.rake)),
        detail("player_ids", |hand| players(hand, |_| true)),
        shown("winner_ids", "Winners", |hand| players(hand, |player| player.won > 0)),
        detail("result", |hand| Cell::text(&hand.result)),
    ];
    let row = |hand: pb::HandSummary| service.check_currency(filter.currency.name(), &hand.currency).map(|()| hand);
    let request = pb::ListHandsRequest { filter: Some(wanted), ..Default::default() };
    let (_, pages) = service.list(request, args.list.hand_limit()).await?;
    let frame = filter.frame("Hands", currency).period(&period).names(names);
    frame.print(args.list.format(), &columns, pages, |page| page.into_iter().map(row).collect()).await
}

fn hand_status(status: pb::HandStatus) -> &'static str {
    match status {
        pb::HandStatus::Playing => "playing",
        pb::HandStatus::PlayedOut => "played_out",
        pb::HandStatus::Settled => "settled",
        pb::HandStatus::Voided => "voided",
        pb::HandStatus::Unspecified => "unknown",
    }
}

fn players(hand: &pb::HandSummary, is_wanted: fn(&pb::HandSummaryPlayer) -> bool) -> Cell {
    Ids(hand.players.iter().filter(|player| is_wanted(player)).map(|player| player.player_id.clone()).collect())
}

/// Options of `wallets`.
#[derive(Clone, Debug, clap::Args)]
#[command(after_help = "Chips at a seat are not in the wallet. `razz-dealer report books` adds up all chips.")]
pub(in crate::cli) struct WalletsArgs {
    #[command(flatten)]
    filter: FilterArgs,
    #[command(flatten)]
    list: ListArgs,
    #[command(flatten)]
    service: ServiceArgs,
}

/// Prints the wallets.
pub(in crate::cli) async fn wallets(args: &WalletsArgs) -> anyhow::Result<u8> {
    let (filter, service) = (&args.filter, args.service.connect().await?);
    let request = pb::ListWalletsRequest {
        player_id: filter.player_id(),
        currency: filter.currency.name().to_owned(),
        all_currencies: filter.all_currencies,
        ..Default::default()
    };
    let columns: [Column<pb::Wallet>; _] = [
        shown("player_id", "Player", |wallet| Cell::text(&wallet.player_id)),
        currency_column(filter.one_currency(), |wallet| Currency(wallet.currency.clone())),
        shown("balance", "Balance", |wallet| Integer(wallet.balance)),
        shown("transfer_count", "Transfers", |wallet| Integer(wallet.seq.into())),
    ];
    let (_, pages) = service.list(request, args.list.limit()).await?;
    filter.frame("Wallets", filter.one_currency()).print(args.list.format(), &columns, pages, Ok).await
}
