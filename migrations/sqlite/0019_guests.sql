-- For the lobby: the ids of a private table's guests, separated by spaces. NULL at a public table.
ALTER TABLE tables ADD COLUMN guests TEXT;
