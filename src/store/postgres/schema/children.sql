-- Lists the children of the tables named $1, each with its parent, and whether it is an unlogged partition. Ordinary
-- partitions are left out. No child is locked.
SELECT parent.relname::text, child.oid::regclass::text AS name, child.relispartition AND child.relkind = 'r'
FROM pg_class AS parent
    JOIN pg_inherits ON inhparent = parent.oid
    JOIN pg_class AS child ON child.oid = inhrelid
WHERE parent.relnamespace = 'public'::regnamespace AND parent.relname = ANY ($1::name[])
    AND NOT (child.relispartition AND child.relkind = 'r' AND child.relpersistence = 'p')
