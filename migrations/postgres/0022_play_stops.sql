-- Staff records gain the kinds stop and reopen, with an empty subject. Older dealers would ignore a stop, so none is
-- written before `migrate --finish`.

-- This locks tournament_clocks, which has at most one row for each tournament.
SET LOCAL lock_timeout = '500ms';

-- 0 while play runs. During a stop of play: 1, or 2 if the tournament is also paused.
ALTER TABLE tournament_clocks ADD COLUMN play_stop bigint NOT NULL DEFAULT 0;
CREATE INDEX active_or_stopped_clocks ON tournament_clocks (currency)
WHERE alive_at IS NOT NULL OR copied < version OR play_stop <> 0;
