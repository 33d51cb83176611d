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
ALTER TABLE "outbox"
  ALTER value DROP NOT NULL,
  -- In place of "value", for a job that is not JSON.
  ADD IF NOT EXISTS bytes bytea CHECK ((bytes IS NULL) <> (value IS NULL)),
  ADD IF NOT EXISTS options jsonb NOT NULL DEFAULT '{}',
  ADD IF NOT EXISTS created_at timestamptz NOT NULL DEFAULT statement_timestamp();
-- Jobs start in the order of this time, so it must not precede a lock that the inserting statement waits for.
ALTER TABLE "outbox" ALTER created_at SET DEFAULT clock_timestamp();
CREATE INDEX IF NOT EXISTS "outbox_by_due" ON "outbox" (queue, retry_at, id);

-- The application's own table.
CREATE TABLE orders (
  id bigint GENERATED ALWAYS AS IDENTITY PRIMARY KEY,
  email text NOT NULL
);
