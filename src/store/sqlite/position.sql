-- Selects the position of table ?1: its last record, and the last record of its latest hand.
SELECT tables.seq, tables.hash, tables.hand, tables.hand_open, last.seq AS hand_seq, last.hash AS hand_hash
FROM tables
LEFT JOIN hand_records AS last
    ON last.hand = tables.hand AND last.seq = (SELECT max(seq) FROM hand_records WHERE hand = tables.hand)
WHERE tables.id = ?1
