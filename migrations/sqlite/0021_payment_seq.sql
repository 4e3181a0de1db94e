-- Schema 21 has the tables of schema 20. An older dealer would ignore a payment's `expected_seq`, so it must not open
-- the file.
SELECT 1;
