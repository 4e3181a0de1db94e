-- Counts the rows whose keys lie outside the range that an audit's pages cover. Each count reads one end of an index.
WITH ids (highest) AS (VALUES (x'ffffffffffffffffffffffffffffffff'))
SELECT 'leaves with a negative index', count(*) FROM tlog_leaves WHERE n < 0
UNION ALL
SELECT 'wallets without a name', count(*) FROM wallets WHERE player = ''
UNION ALL
SELECT 'tables with an empty id', count(*) FROM tables WHERE id = x''
UNION ALL
SELECT 'rows of hands with an invalid id',
    (SELECT count(*) FROM hands WHERE hand = x'') + (SELECT count(*) FROM hands WHERE hand > highest)
    + (SELECT count(*) FROM hand_records WHERE hand = x'') + (SELECT count(*) FROM hand_records WHERE hand > highest)
    + (SELECT count(*) FROM hand_players WHERE hand = x'') + (SELECT count(*) FROM hand_players WHERE hand > highest)
FROM ids
