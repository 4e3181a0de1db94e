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
For a player, the Kind and Withdrawals columns show the combined effect of all their cases. The Case status column shows
what was requested for that case: open, blocking (open, with withdrawals blocked) or ended.

Staff records are not in the signed log. Only `reconcile --state` detects a changed or deleted record.")]
pub(in crate::cli) struct StaffRecordsArgs {
    /// Filter by subject: a player ID, a caller's name or a table ID.
    #[arg(long)]
    subject: Option<String>,
    /// The time zone for all times, such as Europe/Berlin. The default is this machine's time zone.
    #[arg(long, value_name = "ZONE", value_parser = zone::parse)]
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
    let frame = match &args.subject {
        Some(subject) => Frame::new(&format!("Staff records of {subject}"), None)
            .hint("the spelling of the subject (case matters, and a pause's subject is its table ID)"),
        None => Frame::new("Staff records", None),
    };
    let service = args.service.connect().await?;
    let request =
        pb::ListStaffRecordsRequest { subject: args.subject.clone().unwrap_or_default(), ..Default::default() };
    let (_, pages) = service.list(request, args.list.limit()).await?;
    let frame = frame.time_zone(args.time_zone.clone().unwrap_or_else(zone::system_zone));
    let columns = records::staff_record_columns(args.with_cases || !matches!(args.list.format(), Format::Csv));
    frame.print(args.list.format(), columns, pages, Ok).await
}
