// Cuts until the table closes: `node cut_node.mjs ADDRESS TABLE_ID PLAYER_ID RECEIPTS`. RAZZ_TOKEN may have a token.
// Copy it into a project that has the package.

import { Code, createClient } from "razz-dealer";

const [address, tableId, playerId, receipts] = process.argv.slice(2);
const dealer = createClient(address, { token: process.env.RAZZ_TOKEN });
const onMiss = (receipt, error) => console.log("missed hand", receipt.hand_number, error ? Code[error.code] : "");
await dealer.cutDecks({ tableId, playerId, receipts }, { onMiss });
dealer.close();
