-- Lists the functions, aggregates and operators in `public` that have the name of a built-in one. Postgres prefers
-- whichever fits the arguments better, so `public.div(numeric, integer)` would replace the division in the books.
--
-- Extensions define many such names. Two kinds are harmless, and only a superuser can create them: code in C, and the
-- overloads that need an argument of the extension's own base type, which no column has.
--
-- A room may have defined a function that a newer Postgres has too. That is harmless if both take exactly the same
-- arguments, because the built-in one is then preferred. The dealer never calls `uuidv7`, whose arguments often differ.
WITH candidates (kind, name, implementation, is_operator) AS (
    SELECT CASE prokind WHEN 'a' THEN 'aggregate' ELSE 'function' END, oid::regprocedure::text, oid, false
    FROM pg_proc AS own
    WHERE pronamespace = 'public'::regnamespace
        AND EXISTS (SELECT FROM pg_proc WHERE proname = own.proname AND pronamespace = 'pg_catalog'::regnamespace)
        AND proname <> 'uuidv7'
        AND NOT EXISTS (
            SELECT FROM pg_proc
            WHERE proname = own.proname AND pronamespace = 'pg_catalog'::regnamespace AND proargtypes = own.proargtypes
                AND provariadic = 0 AND own.provariadic = 0 AND own.pronargdefaults = 0
        )
    UNION ALL
    SELECT 'operator', oid::regoperator::text, oprcode::oid, true
    FROM pg_operator AS own
    WHERE oprnamespace = 'public'::regnamespace
        AND EXISTS (SELECT FROM pg_operator WHERE oprname = own.oprname AND oprnamespace = 'pg_catalog'::regnamespace)
)
SELECT kind, name
FROM candidates JOIN pg_proc ON pg_proc.oid = implementation JOIN pg_language ON pg_language.oid = prolang
WHERE lanname <> 'c'
    -- Every aggregate counts as internal, and anybody can make an operator of an internal function.
    AND (lanname <> 'internal' OR prokind = 'a' OR is_operator)
    AND NOT EXISTS (
        SELECT FROM pg_type
        WHERE pg_type.oid = ANY ((proargtypes::oid[])[0 : pronargs - pronargdefaults - 1])
            AND typnamespace <> 'pg_catalog'::regnamespace AND typtype = 'b' AND typcategory <> 'A'
            AND typowner = proowner
    )
