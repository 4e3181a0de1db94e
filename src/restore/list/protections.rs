//! Finds the lost voids, card keys, removals from guest lists and closes. Without them, a restore would pay a hand that
//! staff have voided, or show cards and tables that were hidden.
//!
//! A line only ever hides more, so a lost change that made a table more public is not listed.

use std::collections::BTreeSet;

use base64::Engine as _;
use base64::prelude::BASE64_STANDARD;
use serde_json::json;

use super::departures::pays_stacks;
use super::line::{Call, Line};
use super::tables::{DecodedRecord, Histories, LiveTable};
use crate::engine::{CardKey, Event, PlayerId};
use crate::record::HandRecord;
use crate::store::loss::{ReadError, RecordReader};

/// Returns a `VoidHand` for each hand that is open in the restored database, and voided in the old one.
pub(super) async fn find_lost_voids(
    old: &mut RecordReader,
    tables: &[LiveTable],
    notes: &mut Vec<String>,
) -> Result<Vec<Line>, ReadError> {
    let mut lines = Vec::new();
    for hand in tables.iter().filter(|table| table.is_hand_open).filter_map(|table| table.latest_hand) {
        let Some(row) = old.last_hand_record(hand).await? else { continue };
        let Ok(record) = HandRecord::decode(&row.bytes) else {
            notes.push(format!("record {} of hand {hand} is damaged. Check whether staff have voided it", row.seq));
            continue;
        };

        for event in &record.events {
            if let Event::HandVoided { reason } = event {
                let line = Line::for_record(Call::VoidHand, "void", "", &row, &record.origin);
                lines.push(Line { hand_id: hand.to_string(), reason: reason.to_string(), ..line });
            }
        }
    }
    Ok(lines)
}

/// Returns a `SetCardKey` for each player who sits at the restored table, and has set another key in the old one.
pub(super) fn find_lost_card_keys(Histories { table, kept, lost }: &Histories<'_>) -> Vec<Line> {
    let mut lines = Vec::new();
    for occupant in table.latest.occupants() {
        let player = &occupant.player;
        // After a failover, the player may have set a newer key in the restored database.
        if kept.iter().any(|record| card_key_of(record, player) != occupant.card_key.as_ref()) {
            continue;
        }

        let last_seated = lost.iter().rfind(|record| record.is_seated(player));
        let Some(key) = last_seated.and_then(|record| card_key_of(record, player)) else { continue };
        // A record has the table's whole state, so the one that set the key is the first that has it.
        let first = lost.iter().find(|record| card_key_of(record, player) == Some(key));
        if let Some(DecodedRecord { row, record }) = first
            && occupant.card_key.as_ref() != Some(key)
        {
            lines.push(Line {
                player_id: player.to_string(),
                table_id: table.id.to_string(),
                card_key: BASE64_STANDARD.encode(key.bytes()),
                ..Line::for_record(Call::SetCardKey, "card-key", player.as_str(), row, &record.origin)
            });
        }
    }
    lines
}

fn card_key_of<'a>(record: &'a DecodedRecord, player: &PlayerId) -> Option<&'a CardKey> {
    record.occupants().find(|occupant| occupant.player == *player)?.card_key.as_ref()
}

/// Returns an `UpdateTable` if the old table has lost guests, or has become private.
pub(super) fn find_lost_guest_list(Histories { table, kept, lost }: &Histories<'_>) -> Option<Line> {
    let newest = guests_of(lost.last()?)?;
    // After a failover, the restored table may have new guests, whom the old one never knew.
    if kept.first().is_some_and(|shared| guests_of(shared) == Some(newest)) || table.latest.record.state.closed {
        return None;
    }

    let present = guests_of(&table.latest);
    let remaining: Vec<&str> =
        present.unwrap_or(newest).iter().filter(|guest| newest.contains(guest)).map(PlayerId::as_str).collect();
    if present.is_some_and(|present| present.len() == remaining.len()) {
        return None;
    }

    let DecodedRecord { row, record } = lost.iter().rev().take_while(|it| guests_of(it) == Some(newest)).last()?;
    Some(Line {
        table_id: table.id.to_string(),
        settings: Some(Box::new(json!({"guests": {"playerIds": remaining}}))),
        // Unlike the path `guests`, this one cannot make the table public if a reviewer edits the line.
        update_mask: "guests.playerIds",
        ..Line::for_record(Call::UpdateTable, "guests", "", row, &record.origin)
    })
}

fn guests_of(record: &DecodedRecord) -> Option<&[PlayerId]> {
    record.record.state.settings.guests.as_deref()
}

/// Returns a `CloseTable` if the old table was closed. A close pays out the backup's stacks, so any table whose
/// departures are not listed gets only a note.
pub(super) fn find_lost_close(
    Histories { table, lost, .. }: &Histories<'_>,
    currencies: &BTreeSet<&str>,
    notes: &mut Vec<String>,
) -> Option<Line> {
    let DecodedRecord { row, record } = lost.iter().find(|it| it.is_closed()).filter(|_| !table.latest.is_closed())?;
    if !pays_stacks(table, currencies) {
        notes.push(format!(
            "table {} was closed in the old database, but stays open, because it is not a cash table in a currency of \
             --departures. If it must be closed, do that before play resumes",
            table.id
        ));
        return None;
    }

    let line = Line::for_record(Call::CloseTable, "close", "", row, &record.origin);
    Some(Line { table_id: table.id.to_string(), after_hand: true, ..line })
}
