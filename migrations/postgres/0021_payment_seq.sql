-- Schema 21 has the tables of schema 20. Its dealers know `expected_seq` in a payment, `request_id` in ListTransfers,
-- and page tokens that are bound to their list. They use these after `migrate --finish`.
SELECT 1;
