-- Lists the chips in each wallet, and at the seats and in the rake of each table.
SELECT split_part(player, ' ', 2) AS currency,
    CASE split_part(player, ' ', 1) WHEN 'house' THEN 'house' WHEN E'prize\x7fpool' THEN 'pool' ELSE 'wallets' END
        AS name,
    balance AS chips
FROM wallets
UNION ALL
SELECT currency, 'seats', s1 + s2 + s3 + s4 + s5 + s6 + s7 + s8 FROM tables
UNION ALL
SELECT currency, 'rake', rake FROM tables
