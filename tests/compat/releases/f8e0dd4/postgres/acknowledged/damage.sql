ALTER TABLE wallet_records DISABLE TRIGGER USER;
UPDATE wallet_records SET stored_at = stored_at - interval '9000000 microseconds' WHERE request_id = 'request-2';
ALTER TABLE wallet_records ENABLE TRIGGER USER;
ALTER TABLE table_records DISABLE TRIGGER USER;
UPDATE table_records SET stored_at = stored_at - interval '9000000 microseconds' WHERE request_id = 'request-3';
ALTER TABLE table_records ENABLE TRIGGER USER;
ALTER TABLE hand_records DISABLE TRIGGER USER;
UPDATE hand_records SET stored_at = stored_at - interval '9000000 microseconds' WHERE hand = '01a2e2b5f376751ebf67f0dd0da5611b' AND seq = 2;
ALTER TABLE hand_records ENABLE TRIGGER USER;
