-- Each row is a job that has not reached its queue yet. This is the SQL in `outbox.schema`.
CREATE TABLE IF NOT EXISTS "outbox" (
  id bigint GENERATED ALWAYS AS IDENTITY PRIMARY KEY,
  -- The default job ID. Another database, or this one after a restore, would repeat the numbers in "id".
  job_id uuid NOT NULL DEFAULT gen_random_uuid(),
  queue text NOT NULL,
  key text,
  value json,
  -- Why the last attempt failed, and when a refused job is tried again.
  error text,
  retry_at timestamptz NOT NULL DEFAULT '-infinity'
);
-- ALTER TABLE and CREATE INDEX lock the table even if they change nothing, so each runs only when it is needed.
-- The semicolons of this block are escaped, for tools that split a migration at each one.
DO E'
DECLARE
  target regclass := ''"outbox"''\x3B
  indexes name[] := ARRAY(SELECT relname FROM pg_index JOIN pg_class ON oid = indexrelid WHERE indrelid = target)\x3B
BEGIN
  IF (SELECT count(*) FROM pg_attribute WHERE attrelid = target
      AND (attname IN (''bytes'', ''options'', ''created_at'') OR attname = ''value'' AND NOT attnotnull)) < 4 THEN
    ALTER TABLE "outbox"
      ALTER value DROP NOT NULL,
      -- In place of "value", for a job that is not JSON.
      ADD IF NOT EXISTS bytes bytea CHECK ((bytes IS NULL) <> (value IS NULL)),
      ADD IF NOT EXISTS options jsonb NOT NULL DEFAULT ''{}'',
      ADD IF NOT EXISTS created_at timestamptz NOT NULL DEFAULT statement_timestamp()\x3B
  END IF\x3B
  IF (SELECT pg_get_expr(adbin, adrelid) FROM pg_attrdef JOIN pg_attribute ON attrelid = adrelid AND attnum = adnum
      WHERE adrelid = target AND attname = ''created_at'') IS DISTINCT FROM ''clock_timestamp()'' THEN
    -- Jobs start in the order of this time, so it must not precede a lock that the inserting statement waits for.
    ALTER TABLE "outbox" ALTER created_at SET DEFAULT clock_timestamp()\x3B
  END IF\x3B
  IF ''outbox_by_due'' <> ALL(indexes) THEN
    CREATE INDEX IF NOT EXISTS "outbox_by_due" ON "outbox" (queue, retry_at, id)\x3B
  END IF\x3B
  IF ''outbox_by_job'' <> ALL(indexes) THEN
    -- Finds the refused rows that a newer one replaces.
    CREATE INDEX IF NOT EXISTS "outbox_by_job" ON "outbox" (hashtext(queue || (options->>''jobId'')))
      WHERE retry_at > ''-infinity''\x3B
  END IF\x3B
END';

-- The application's own table.
CREATE TABLE orders (
  id bigint GENERATED ALWAYS AS IDENTITY PRIMARY KEY,
  email text NOT NULL
);
