-- Identifies the server by its start time, and the database by its name. All standbys count as one server.
SELECT
    CASE WHEN pg_is_in_recovery() THEN -1 ELSE (extract(epoch FROM pg_postmaster_start_time()) * 1000000)::bigint END
        AS start,
    hashtext(current_database(){oid}) AS database
