//! Helpers for the commands that add a staff record, through a service or directly in the database.

use crate::world::World;

pub(in crate::cli) fn new_request_id() -> anyhow::Result<String> {
    let random: [u8; 32] = World::system().random()?;
    Ok(hex::encode(random))
}
