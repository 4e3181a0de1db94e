//! Prints a list as text, CSV or JSON. CSV and JSON are written page by page, so even a long list needs little memory.

use jiff::Timestamp;
use jiff::tz::TimeZone;
use serde_json::{Value, json};

use super::empty_result::explain_empty_result;
use super::names::TableNames;
use super::options::Format;
use super::service::{Pages, Service};
use crate::cli::args::currencies::SelectedCurrency;
use crate::cli::args::times;
use crate::cli::args::times::{Period, format_local_time};
use crate::cli::exit::{CLEAN, UNAVAILABLE, UNUSABLE};
use crate::cli::output::{advise, warn, warn_if_capped, write};
use crate::client::ListCall;
use crate::engine::{Currency, PlayerId};
use crate::lists::table_names::find_named_tables;
use crate::lists::{Cell, Column, csv_header, csv_line, csv_row, has_capped_sum, is_capped};
use crate::pb;
use crate::text::{self, escape_for_terminal, escape_json, escape_line, isolate_rtl};

/// Everything that is printed around the rows of a list, such as its title and totals.
pub(super) struct ListLayout {
    title: String,
    /// The currency of the rows, or `None` if they can be in different currencies.
    currency: Option<SelectedCurrency>,
    /// The players by whom the list is filtered.
    players: Vec<String>,
    /// The top-level fields of the JSON output, other than the rows.
    fields: Vec<(&'static str, Value)>,
    /// The keys of the fields that `with_rare_total` has added.
    rare_keys: Vec<&'static str>,
    /// The totals printed below the rows in text output.
    totals: Vec<Vec<Cell>>,
    zone: TimeZone,
    names: TableNames,
    /// Hints about possible typos in the options, printed if the list is empty. The dealer cannot detect such typos,
    /// because it has no list of players.
    hints: Vec<&'static str>,
    /// How to read the rows. It follows them in text output, and is advice with CSV and JSON.
    note: Option<&'static str>,
    /// The entries of the signed log that a report includes and lacks.
    coverage: pb::ReportCoverage,
}

impl ListLayout {
    /// Creates a layout whose title consists of `subject` and the currency. Pass `None` as the currency if the rows can
    /// be in different currencies.
    pub fn new(subject: &str, currency: Option<&SelectedCurrency>) -> ListLayout {
        let name = currency.map(|currency| currency.name.as_str());
        let title = match name {
            None => subject.to_owned(),
            Some("") => format!("{subject}, default currency"),
            Some(name) => format!("{subject}, currency {name}"),
        };
        ListLayout {
            title,
            currency: currency.cloned(),
            players: Vec::new(),
            fields: vec![("currency", name.into())],
            hints: Vec::new(),
            note: None,
            coverage: pb::ReportCoverage::default(),
            rare_keys: Vec::new(),
            totals: Vec::new(),
            zone: TimeZone::UTC,
            names: TableNames::default(),
        }
    }

    /// Creates the layout of a report, and warns if the report is incomplete. The title then says "(incomplete)" too,
    /// because the warning is lost when the report is saved to a file.
    pub fn for_report(subject: &str, currency: &SelectedCurrency, coverage: pb::ReportCoverage) -> ListLayout {
        let pb::ReportCoverage { entry_count, pending_count, unreadable_count } = coverage;
        let gaps = [
            (pending_count, "are not counted yet", "Try again later"),
            (unreadable_count, "cannot be read", "Run `razz-dealer reconcile`, repair them, then run `report rebuild`"),
        ];
        let mut mark = "";
        for (count, why, advice) in gaps.into_iter().filter(|(count, ..)| *count > 0) {
            warn(&format!("warning: the report is incomplete. Entries of the log that {why}: {count}. {advice}"));
            mark = " (incomplete)";
        }

        let counts =
            json!({"entry_count": entry_count, "pending_count": pending_count, "unreadable_count": unreadable_count});
        let layout = ListLayout::new(&format!("{subject}{mark}"), Some(currency));
        ListLayout { coverage, ..layout }.with_json_field("coverage", counts)
    }

    /// Returns the exit code of a report, which fails if the report is incomplete.
    pub const fn exit_code(&self) -> u8 {
        if self.coverage.unreadable_count > 0 {
            UNUSABLE
        } else if self.coverage.pending_count > 0 {
            UNAVAILABLE
        } else {
            CLEAN
        }
    }

    pub fn with_period(self, period: &Period) -> ListLayout {
        let [from, until] = period.bounds().map(|time| Cell::time(time).to_json(&period.zone, &self.names.by_id));
        let layout = ListLayout { title: format!("{}, {period}", self.title), zone: period.zone.clone(), ..self };
        layout
            .with_json_field("time_zone", times::name(&period.zone))
            .with_json_field("from", from)
            .with_json_field("until", until)
    }

    /// Sets the time of a list that describes one moment.
    pub fn with_time(self, time: Timestamp, zone: TimeZone) -> ListLayout {
        let title = format!("{}, at {} ({})", self.title, format_local_time(time, &zone), times::name(&zone));
        let time = Cell::Time(time).to_json(&zone, &self.names.by_id);
        let layout = self.with_json_field("time_zone", times::name(&zone)).with_json_field("time", time);
        ListLayout { title, zone, ..layout }
    }

    /// Sets the time zone of a list that shows times but has no period.
    pub fn with_time_zone(self, zone: TimeZone) -> ListLayout {
        let title = format!("{}, times in {}", self.title, times::name(&zone));
        let layout = self.with_json_field("time_zone", times::name(&zone));
        ListLayout { title, zone, ..layout }
    }

    /// Adds a hint to print if the list is empty.
    pub fn with_hint(mut self, hint: &'static str) -> ListLayout {
        self.hints.push(hint);
        self
    }

    /// Adds the hints for a list that is filtered by player.
    pub fn with_player_hints(mut self, players: &[&PlayerId]) -> ListLayout {
        self.players = players.iter().map(ToString::to_string).collect();
        self.hints.insert(0, "the spelling of each player's ID (case matters)");
        self
    }

    pub fn without_hints(self) -> ListLayout {
        ListLayout { hints: Vec::new(), ..self }
    }

    pub fn with_note(self, note: Option<&'static str>) -> ListLayout {
        ListLayout { note, ..self }
    }

    /// Adds a field to the JSON object.
    pub fn with_json_field(mut self, key: &'static str, value: impl Into<Value>) -> ListLayout {
        self.fields.push((key, value.into()));
        self
    }

    /// Adds a total to the text and JSON output. A CSV list omits totals, so that its columns can be summed.
    pub fn with_total(mut self, key: &'static str, label: &str, value: i64) -> ListLayout {
        warn_if_capped(is_capped(value));
        self.totals.push(vec![Cell::text(label), Cell::Integer(value)]);
        self.with_json_field(key, value)
    }

    /// Adds a total that many rooms never have, so that text output shows it only if it is not zero. In CSV, it follows
    /// all other totals, whose positions programs rely on.
    pub fn with_rare_total(mut self, key: &'static str, label: &str, value: i64) -> ListLayout {
        warn_if_capped(is_capped(value));
        if value != 0 {
            self.totals.push(vec![Cell::text(label), Cell::Integer(value)]);
        }
        self.rare_keys.push(key);
        self.with_json_field(key, value)
    }

    /// Prints the title, then `lines`, then the totals.
    pub fn print_text(&self, lines: Vec<String>) {
        let blocks = [vec![self.title.clone()], lines, align_rows(&self.totals, &self.zone, &self.names)];
        let escape = |block: &Vec<String>| block.iter().map(|line| escape_line(line)).collect::<Vec<_>>().join("\n");
        say!("{}", blocks.iter().filter(|block| !block.is_empty()).map(escape).collect::<Vec<_>>().join("\n\n"));
    }

    /// Prints rows that are already in memory.
    pub fn print_rows<R>(self, format: Format, columns: &[Column<R>], rows: &[R]) {
        let mut printer = Printer::new(self, format, columns);
        for row in rows {
            printer.add(row);
        }
        printer.finish(false);
    }

    /// Prints output that has totals but no rows. In CSV, the totals form a single row.
    pub fn print_totals(&self, format: Format) {
        match format {
            Format::Text => self.print_text(Vec::new()),
            Format::Json => say!("{{{}}}", format_json_members(&self.fields)),
            Format::Csv => {
                let mut numbers: Vec<_> = self.fields.iter().filter(|(_, value)| value.is_number()).collect();
                numbers.sort_by_key(|(key, _)| self.rare_keys.contains(key));
                let (keys, values): (Vec<_>, Vec<_>) =
                    numbers.iter().map(|(key, value)| (*key, value.to_string())).unzip();
                write(format_args!("{}{}", csv_line(&keys), csv_line(&values)));
            }
        }
        self.print_note(format);
        self.warn_if_csv_omits_currencies(format);
    }

    /// Unlike the title of text output, an empty cell does not tell the reader that other currencies are missing.
    fn warn_if_csv_omits_currencies(&self, format: Format) {
        if let Some(currency) = self.currency.as_ref().filter(|_| format == Format::Csv) {
            currency.warn_of_others(false);
        }
    }

    async fn explain_empty_list(&self, service: &Service) {
        let hint =
            (!self.hints.is_empty()).then(|| format!("if you expected rows, check {}", self.hints.join(" and ")));
        explain_empty_result(service, self.currency.as_ref(), &self.players, hint.as_deref()).await;
    }

    fn print_note(&self, format: Format) {
        match self.note {
            Some(note) if format == Format::Text => say!("\n{note}"),
            Some(note) => advise(&note.replace('\n', " ")),
            None => {}
        }
    }

    /// Prints a list and returns the exit code. The `rows` callback validates or converts each page.
    pub async fn print<L: ListCall, R>(
        self,
        format: Format,
        columns: &[Column<R>],
        mut pages: Pages<'_, L>,
        rows: impl Fn(Vec<L::Row>) -> anyhow::Result<Vec<R>>,
    ) -> anyhow::Result<u8> {
        let mut printer = Printer::new(self, format, columns);
        while let Some(page) = pages.next().await? {
            let rows = rows(page)?;
            printer.layout.names.look_up(pages.service, find_named_tables(columns, &rows)).await?;
            for row in &rows {
                printer.add(row);
            }
            if !printer.flush() {
                return Ok(report_omissions(&printer.layout, &pages));
            }
        }

        printer.finish(pages.has_more());

        if printer.is_empty {
            printer.layout.explain_empty_list(pages.service).await;
        } else {
            printer.layout.print_note(format);
            printer.layout.warn_if_csv_omits_currencies(format);
        }
        warn_if_truncated(&pages);
        Ok(report_omissions(&printer.layout, &pages))
    }
}

/// Names the rows that could not be read, and returns the exit code of the list.
fn report_omissions<L: ListCall>(layout: &ListLayout, pages: &Pages<'_, L>) -> u8 {
    for id in &pages.damaged {
        warn(&format!("{id} is omitted because it cannot be read: run `razz-dealer reconcile` for details"));
    }
    if pages.damaged.is_empty() { layout.exit_code() } else { UNUSABLE }
}

/// Prints a warning if the limit truncated the list.
pub(super) fn warn_if_truncated<L: ListCall>(pages: &Pages<'_, L>) {
    if pages.has_more() {
        warn("there are more rows: `--limit all` prints them");
    }
}

/// Formats `fields` in order as the members of a JSON object, without the braces.
fn format_json_members(fields: &[(&str, Value)]) -> String {
    let members: Vec<String> = fields.iter().map(|(key, value)| format!("\"{key}\":{value}")).collect();
    escape_json(&members.join(",")).into_owned()
}

struct Printer<'a, R> {
    layout: ListLayout,
    format: Format,
    all_columns: &'a [Column<R>],
    /// The columns that the format shows.
    columns: Vec<&'a Column<R>>,
    /// CSV or JSON output that has not been written yet.
    buffer: String,
    /// The rows of text output. They are buffered because the column widths depend on all of them.
    table: Vec<Vec<Cell>>,
    is_empty: bool,
}

impl<'a, R> Printer<'a, R> {
    fn new(layout: ListLayout, format: Format, all_columns: &'a [Column<R>]) -> Self {
        // In text output, show the currency column only if the title does not state a currency.
        let is_in_title = layout.fields.iter().any(|(key, value)| *key == "currency" && !value.is_null());
        let is_shown = |column: &Column<R>| column.heading.is_some() && !(is_in_title && column.key == "currency");
        let columns: Vec<_> = all_columns.iter().filter(|column| format != Format::Text || is_shown(column)).collect();
        let buffer = match format {
            Format::Text => String::new(),
            Format::Csv => csv_header(columns.iter().copied()),
            Format::Json => format!("{{{},\"rows\":[", format_json_members(&layout.fields)),
        };
        let headings = columns.iter().filter_map(|column| column.heading).map(Cell::text).collect();
        Printer { layout, format, all_columns, columns, buffer, table: vec![headings], is_empty: true }
    }

    fn add(&mut self, row: &R) {
        let ListLayout { zone, names, .. } = &self.layout;
        warn_if_capped(has_capped_sum(self.all_columns, row));
        let cells = self.columns.iter().map(|column| (column.key, (column.cell)(row)));
        match self.format {
            Format::Text => self.table.push(cells.map(|(_, cell)| cell).collect()),
            Format::Csv => self.buffer += &csv_row(self.columns.iter().copied(), row, zone, &names.by_id),
            Format::Json => {
                let fields: Vec<_> = cells.map(|(key, cell)| (key, cell.to_json(zone, &names.by_id))).collect();
                self.buffer.extend([if self.is_empty { "\n{" } else { ",\n{" }, &format_json_members(&fields), "}"]);
            }
        }
        self.is_empty = false;
    }

    /// Writes the buffer to standard output. Returns `false` if the write failed.
    fn flush(&mut self) -> bool {
        write(format_args!("{}", std::mem::take(&mut self.buffer)))
    }

    /// Removes from text output each rare column that is blank, and the currency if no row has a named one.
    fn hide_unused_columns(&mut self) {
        for (index, column) in self.columns.iter().enumerate().rev() {
            let is_unused = |row: &Vec<Cell>| match &row[index] {
                Cell::Currency(name) => name.is_empty(),
                cell => column.is_rare && cell.is_blank(),
            };
            // The first row has the headings.
            if self.table[1..].iter().all(is_unused) {
                for row in &mut self.table {
                    row.remove(index);
                }
            }
        }
    }

    fn finish(&mut self, has_more: bool) {
        self.flush();
        match self.format {
            Format::Text if self.is_empty => self.layout.print_text(vec!["Nothing was found.".to_owned()]),
            Format::Text => {
                self.hide_unused_columns();
                self.layout.print_text(align_rows(&self.table, &self.layout.zone, &self.layout.names));
            }
            Format::Csv => {}
            Format::Json => say!("\n],\"has_more\":{has_more}}}"),
        }
    }
}

/// Formats a cell as human-readable text. The caller must escape the result.
fn format_cell(cell: &Cell, zone: &TimeZone, names: &TableNames) -> String {
    let text = match cell {
        Cell::Absent => String::new(),
        Cell::Currency(name) if name.is_empty() => Currency::DEFAULT_LABEL.to_owned(),
        Cell::Text(text) | Cell::Currency(text) => text.clone(),
        Cell::Integer(number) => format_thousands(*number),
        Cell::Labelled(_, label) => (*label).to_owned(),
        Cell::Boolean(value) => value.to_string(),
        Cell::Real(number) => number.to_string(),
        Cell::Time(time) => format_local_time(*time, zone),
        Cell::Ids(ids) => ids.join(" "),
        Cell::TableName(id) => names.label(id),
    };
    if text.is_empty() { "-".to_owned() } else { isolate_rtl(&text).into_owned() }
}

/// Formats a number with thousands separators, as in `-1,234,567`.
pub(super) fn format_thousands(number: i64) -> String {
    let mut digits = number.unsigned_abs().to_string();
    for at in (1..digits.len().saturating_sub(2)).rev().step_by(3) {
        digits.insert(at, ',');
    }
    if number < 0 { format!("-{digits}") } else { digits }
}

/// Formats `rows` as aligned lines for a terminal. Columns with numbers are right-aligned, and no cell is truncated.
pub(super) fn align_rows(rows: &[Vec<Cell>], zone: &TimeZone, names: &TableNames) -> Vec<String> {
    let mut lines = vec![String::new(); rows.len()];
    for column in 0..rows.first().map_or(0, Vec::len) {
        let has_numbers = rows.iter().any(|row| matches!(row[column], Cell::Integer(_) | Cell::Real(_)));
        let cells: Vec<String> = rows.iter().map(|row| format_cell(&row[column], zone, names)).collect();
        let width = cells.iter().map(|cell| text::display_width(cell)).max().unwrap_or_default();
        for (line, cell) in lines.iter_mut().zip(&cells) {
            let padding = " ".repeat(width - text::display_width(cell));
            let cell = escape_for_terminal(cell);
            line.extend(if has_numbers { [&*padding, &*cell, "  "] } else { [&*cell, &*padding, "  "] });
        }
    }
    lines.iter().map(|line| line.trim_end().to_owned()).collect()
}
