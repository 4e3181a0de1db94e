-- Lists the chips in each wallet, and at the seats and in the rake of each table.
SELECT substr(player, instr(player || ' ', ' ') + 1) AS currency,
    CASE substr(player, 1, instr(player || ' ', ' ') - 1)
        WHEN 'house' THEN 'house' WHEN 'prize' || char(127) || 'pool' THEN 'pool' ELSE 'wallets'
    END AS name,
    balance AS chips
FROM wallets
UNION ALL
SELECT currency, 'seats', chips1 + chips2 + chips3 + chips4 + chips5 + chips6 + chips7 + chips8 FROM tables
UNION ALL
SELECT currency, 'rake', rake FROM tables
