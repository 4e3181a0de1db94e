-- Inserts $1 trial records of $2 bytes into the partition of the current month. Their sequence numbers are negative, so
-- they cannot clash with real records. Never commit this statement.
INSERT INTO hand_records (hand, seq, hash, bytes)
SELECT razz_first_id(now()), -number, sha256(''), convert_to(repeat('x', $2), 'UTF8')
FROM generate_series(1, $1) AS number
