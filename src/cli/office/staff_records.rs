//! `razz-dealer staff-records`: lists suspensions, revocations and pauses.

use jiff::tz::TimeZone;

use super::options::{Format, ListArgs};
use super::printer::Frame;
use super::service::ServiceArgs;
use crate::cli::args::zone;
use crate::lists::records;
use crate::pb;

/// Options of `staff-records`.
#[derive(Clone, Debug, clap::Args)]
#[command(after_help = "\
A player's kind and withdrawals are the result over all their cases. The case status says what was requested:
open, blocking (open, and blocks withdrawals) or ended.

These records are not in the signed log. Only `reconcile --state` notices if one changes or disappears.")]
pub(in crate::cli) struct StaffRecordsArgs {
    /// Only those about this player, this name of a caller, or the table with this id.
    #[arg(long)]
    subject: Option<String>,
    /// The zone of all times, such as Europe/Berlin. The default is this machine's zone.
    #[arg(long, value_name = "ZONE", value_parser = zone::parse)]
    time_zone: Option<TimeZone>,
    /// Add the case and its status to CSV. Text and JSON always have them.
    #[arg(long)]
    with_cases: bool,
    #[command(flatten)]
    list: ListArgs,
    #[command(flatten)]
    service: ServiceArgs,
}

/// Prints the staff records.
pub(in crate::cli) async fn run(args: &StaffRecordsArgs) -> anyhow::Result<u8> {
    let frame = match &args.subject {
        Some(subject) => Frame::new(&format!("Staff records of {subject}"), None)
            .hint("the spelling of the subject (case matters, and that of a pause is the id of its table)"),
        None => Frame::new("Staff records", None),
    };
    let service = args.service.connect().await?;
    let request =
        pb::ListStaffRecordsRequest { subject: args.subject.clone().unwrap_or_default(), ..Default::default() };
    let (_, pages) = service.list(request, args.list.limit()).await?;
    let frame = frame.time_zone(args.time_zone.clone().unwrap_or_else(zone::of_machine));
    let columns = records::staff_records(args.with_cases || !matches!(args.list.format(), Format::Csv));
    frame.print(args.list.format(), columns, pages, Ok).await
}
