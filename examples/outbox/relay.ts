/** Moves committed rows of the outbox table to their queues, until it is stopped. */
import { once } from 'node:events';
import { connect } from '@fleetmq/client';
import { Outbox } from '@fleetmq/client/outbox';
import pg from 'pg';

const stopped = Promise.race([once(process, 'SIGINT'), once(process, 'SIGTERM')]);
await using client = await connect({ url: process.env.FLEETMQ_URL });
const pool = new pg.Pool({ connectionString: process.env.DATABASE_URL, query_timeout: 60_000 });
pool.on('error', (error) => console.error(`an idle connection has failed: ${error.message}`));

const relay = new Outbox().relay({
  pool,
  client,
  onRelayed: (queue, count) => console.log(`relayed ${count} to ${queue}`),
});
await stopped;
await relay.close();
await pool.end();
