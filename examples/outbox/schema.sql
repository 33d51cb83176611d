-- Each row is a job that has not reached its queue yet.
CREATE TABLE outbox (
  id bigint GENERATED ALWAYS AS IDENTITY PRIMARY KEY,
  -- `id` would not do as the job's ID: another database, or this one after a restore, would use the same numbers.
  job_id uuid NOT NULL DEFAULT gen_random_uuid(),
  queue text NOT NULL,
  key text,
  value json NOT NULL,
  -- Why the queue refused the job, and when the relay tries again.
  error text,
  retry_at timestamptz NOT NULL DEFAULT '-infinity'
);

-- The application's own table.
CREATE TABLE orders (
  id bigint GENERATED ALWAYS AS IDENTITY PRIMARY KEY,
  email text NOT NULL
);
