/** The application. It stores an order and the job for its receipt in one transaction, and never connects to FleetMQ. */
import { Outbox } from '@fleetmq/client/outbox';
import pg from 'pg';

const email = process.argv[2] ?? 'a@example.com';
const outbox = new Outbox();
const database = new pg.Client({ connectionString: process.env.DATABASE_URL });
await database.connect();
try {
  await database.query('BEGIN');
  const { rows } = await database.query('INSERT INTO orders (email) VALUES ($1) RETURNING id', [email]);
  await outbox.add(database, 'receipts', { order: rows[0].id, to: email }, { key: email });
  await database.query('COMMIT');
  console.log(`stored order ${rows[0].id}`);
} finally {
  await database.end(); // This rolls back a transaction that has not committed.
}
