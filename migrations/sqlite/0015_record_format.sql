-- Schema 15 has the tables of schema 14. Its records can have format 5, so an older dealer must not open the file.
SELECT 1;
