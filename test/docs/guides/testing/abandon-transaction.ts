/** An application that dies in the middle of a transaction. It runs on a host, and reads the administrator's password from stdin. */
import { readFileSync } from 'node:fs';
import { text } from 'node:stream/consumers';
import { connect } from '@fleetmq/client/node';

const auth = { username: 'admin', password: (await text(process.stdin)).trim() };
const client = await connect({ url: 'https://localhost:7600', tls: { ca: readFileSync('ca.crt', 'utf8') }, auth });
await client
  .transactionalProducer({ transactionalId: 'stuck', transactionTimeoutMs: 600_000 })
  .transaction(async (tx) => {
    await tx.send('payments', 'held');
    process.exit();
  });
