-- Lists the sessions that may belong to old dealers: those with the default application name, or with a different
-- suffix from this session. Read-only roles, such as auditors, are skipped because they cannot run a dealer. Every role
-- can see these columns.
SELECT DISTINCT format('%s (role %s)', application_name, usename)
FROM pg_stat_activity
WHERE datname = current_database() AND pid <> pg_backend_pid()
    AND application_name LIKE 'razz-dealer%'
    AND (application_name = 'razz-dealer' OR application_name <> current_setting('application_name'))
    AND has_any_column_privilege(usesysid, 'public.hand_records', 'INSERT')
ORDER BY 1
