/** The application. It stores an order and the job for its receipt in one transaction, and never connects to FleetMQ. */
import pg from 'pg';

const email = process.argv[2] ?? 'a@example.com';
const database = new pg.Client({ connectionString: process.env.DATABASE_URL });
await database.connect();
try {
  await database.query('BEGIN');
  const { rows } = await database.query('INSERT INTO orders (email) VALUES ($1) RETURNING id', [email]);
  const job = JSON.stringify({ order: rows[0].id, to: email });
  await database.query('INSERT INTO outbox (queue, key, value) VALUES ($1, $2, $3)', ['receipts', email, job]);
  await database.query('COMMIT');
  console.log(`stored order ${rows[0].id}`);
} finally {
  await database.end(); // This rolls back a transaction that has not committed.
}
