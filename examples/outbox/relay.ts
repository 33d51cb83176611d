/**
 * Moves committed rows of the outbox table to their queues. It deletes a row only after the queue has its job, so it can be
 * killed at any time. It exits if PostgreSQL fails, so run it under a supervisor.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { connect, isDomainError } from '@fleetmq/client/node';
import pg from 'pg';

interface Row {
  readonly id: string;
  readonly job_id: string;
  readonly queue: string;
  readonly key: string | null;
  readonly value: string;
}

const batchRows = 100;
const pollMs = 200;

await using client = await connect({ url: process.env.FLEETMQ_URL ?? 'http://127.0.0.1:7600', strict: true });
const database = new pg.Client({
  connectionString: process.env.DATABASE_URL,
  // Frees the rows of a relay that hangs. It must exceed the 2 minutes for which `add` retries.
  idle_in_transaction_session_timeout: 300_000,
});
await database.connect();

/** The job ID makes the queue drop the job if an earlier relay added it and crashed before its commit. */
async function add({ queue, key, value, job_id }: Row): Promise<unknown> {
  return await client.queue(queue).add(value, { key, jobId: job_id });
}

/** Returns whether more rows may be ready. */
async function relayBatch(): Promise<boolean> {
  await database.query('BEGIN');
  // Never continue from the last ID: a transaction can commit after one that has a higher ID.
  const { rows } = await database.query<Row>(
    `SELECT id, job_id, queue, key, value::text FROM outbox WHERE retry_at <= now()
     ORDER BY id LIMIT $1 FOR UPDATE SKIP LOCKED`,
    [batchRows],
  );
  // Unlike `addMany`, separate calls let one job fail alone. The client still batches them, in this order.
  const outcomes = await Promise.allSettled(rows.map(add));
  const added: string[] = [];
  for (const [index, outcome] of outcomes.entries()) {
    const { id } = rows[index] as Row;
    if (outcome.status === 'fulfilled') added.push(id);
    else await recordFailure(id, outcome.reason);
  }
  if (added.length > 0) await database.query('DELETE FROM outbox WHERE id = ANY($1)', [added]);
  await database.query('COMMIT');
  if (added.length > 0) console.log(`relayed ${added.length}`);
  return rows.length === batchRows && added.length > 0;
}

/** During an outage a row keeps its turn. A refused row steps aside, so that it cannot block the others. */
async function recordFailure(id: string, error: unknown): Promise<void> {
  console.error(`could not add row ${id}: ${error}`);
  const delay = isDomainError(error) && (error.retriable || error.code === 'TIMEOUT') ? '0' : '1 minute';
  await database.query('UPDATE outbox SET error = $2, retry_at = now() + $3 WHERE id = $1', [id, String(error), delay]);
}

const stopping = new AbortController();
for (const signal of ['SIGINT', 'SIGTERM']) process.on(signal, () => stopping.abort());
try {
  while (!stopping.signal.aborted) {
    if (!(await relayBatch())) await sleep(pollMs);
  }
} finally {
  await database.end();
}
