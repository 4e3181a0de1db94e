-- Gives the schema's owner the functions and tables that an administrator's `migrate` has created. Triggers run as the
-- owner, so they could not call such a function, and the owner could neither dump nor migrate such a table.
--
-- Only our own objects change hands, because the administrator's may have similar names and grants. A migration that
-- adds a function must add it here. `migrate` fills in the names of the tables.
DO $$
DECLARE
    schema_owner regrole := (SELECT relowner FROM pg_class WHERE oid = 'wallets'::regclass);
    migrator     regrole := quote_ident(current_user)::regrole;
    object       text;
BEGIN
    IF migrator = schema_owner OR NOT pg_has_role(schema_owner::oid, 'USAGE') THEN
        RETURN;
    END IF;

    SET LOCAL lock_timeout = '500ms';
    FOR object IN
        SELECT 'FUNCTION ' || oid::regprocedure FROM pg_proc
        WHERE proowner = migrator AND oid IN (
            SELECT to_regprocedure('public.' || signature)::oid FROM unnest(ARRAY[
                'razz_check_hand()', 'razz_clear_reports(bigint, bigint)', 'razz_first_id(timestamptz)',
                'razz_leaf(text, bytea, bigint, bytea)', 'razz_leaf_key(bytea)', 'razz_make_months(integer)',
                'razz_mend_sequence(regclass)', 'razz_move_chips()', 'razz_next(regclass)', 'razz_oldest_dealer()',
                'razz_queue_leaf()', 'razz_refuse()', 'razz_tlog_append(integer)'
            ]) AS signature
        )
        UNION ALL
        -- A partition is ours if its root is.
        SELECT 'TABLE ' || part.oid::regclass
        FROM pg_class AS part JOIN pg_class AS root ON root.oid = coalesce(pg_partition_root(part.oid)::oid, part.oid)
        WHERE part.relowner = migrator AND part.relnamespace = 'public'::regnamespace AND part.relkind IN ('r', 'p')
            AND root.relname::text = ANY (string_to_array('{tables}', ' '))
    LOOP
        EXECUTE format('ALTER %s OWNER TO %s', object, schema_owner);
    END LOOP;
END
$$
