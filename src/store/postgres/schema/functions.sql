-- Prints the functions named $1. A body that is stored as a string has another form than the migrations give it,
-- because the names in it are looked up at each call.
SELECT proname::text,
    format('(%s) RETURNS %s %s', pg_get_function_arguments(oid), pg_get_function_result(oid),
        coalesce(pg_get_function_sqlbody(oid), 'AS ' || prosrc)) AS definition
FROM pg_proc
WHERE pronamespace = 'public'::regnamespace AND proname = ANY ($1::name[])
