-- Lists the unique keys of all ordinary tables: the table, the index, whether it is the primary key, the columns, and
-- the definition of a partial index.
WITH ordinary AS MATERIALIZED (SELECT name FROM sqlite_schema WHERE type = 'table' AND rootpage > 0)
SELECT ordinary.name, list.name, list.origin = 'pk',
    (
        SELECT group_concat(coalesce(name, '(expression)') || iif(coll LIKE 'binary', '', ' COLLATE ' || coll), ', ')
        FROM (SELECT * FROM pragma_index_xinfo(list.name) WHERE key ORDER BY seqno)
    ),
    iif(list.partial, (SELECT group_concat(sql) FROM sqlite_schema WHERE name = list.name COLLATE NOCASE), NULL)
FROM ordinary, pragma_index_list(ordinary.name) AS list
WHERE list."unique"
UNION ALL
-- An INTEGER PRIMARY KEY is the row's ID, and has no index.
SELECT ordinary.name, '', true, info.name, NULL
FROM ordinary, pragma_table_info(ordinary.name) AS info
WHERE info.pk AND NOT EXISTS (SELECT 1 FROM pragma_index_list(ordinary.name) WHERE origin = 'pk')
ORDER BY 1, 2
