-- Schema 15 has the tables of schema 14. Its dealers know record format 5, and write it after `migrate --finish`.
SELECT 1;
