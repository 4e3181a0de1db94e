// Keeps a client with several addresses in one room, following docs/api/libraries.md#dealers-of-another-room.

import { DatabaseType, type GetServerInfoResponse } from "./gen/api.js";

/** How long a stream waits for a dealer to name its room. A dealer that is starting delays a call by up to 5 s. */
export const CHECK_MS = 6000;

/** The room of the first dealer that has responded. */
export class Room {
  private id = "";
  private isSqlite = false;
  private readonly members = new Set<string>();

  /** Adds the dealer at `target` to the room, unless it serves another one. Returns whether it was added. */
  admit(target: string, info: GetServerInfoResponse): boolean {
    const isSqlite = this.isSqlite || info.databaseType === DatabaseType.SQLITE;
    const hasPeers = [...this.members].some((member) => member !== target);
    // An empty room has no ID, and a dealer before 0.10.0 sends none.
    const hasOtherId = this.id && info.roomId && this.id !== info.roomId;
    if (hasOtherId || (isSqlite && hasPeers)) return false;

    this.id ||= info.roomId;
    this.isSqlite = isSqlite;
    this.members.add(target);
    return true;
  }
}

/** Returns whether the dealer must be asked again, because its room is still empty and may have other dealers. */
export function willNameRoomLater(info: GetServerInfoResponse): boolean {
  return info.databaseType === DatabaseType.POSTGRES && !info.roomId;
}
