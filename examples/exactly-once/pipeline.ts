/**
 * Writes exactly one invoice for each sale. With `--crash`, it kills itself at the worst moment: after it has written
 * the invoices, and before it has committed them.
 */
import { codec, connect } from '@fleetmq/client';

await using client = await connect({ url: process.env.FLEETMQ_URL });
await client.admin.topics.create('invoices', { ifNotExists: true });

// A restart with the same ID aborts the crashed process's transaction and takes over its partitions.
const id = 'billing-1';
const producer = client.transactionalProducer({ transactionalId: id });
const consumer = client.consumer({
  group: 'billing',
  instanceId: id,
  topic: 'sales',
  from: 'earliest',
  until: 'end', // Omit this to keep waiting for new sales.
  commit: 'manual',
  value: codec.string,
});

for await (const batches of consumer.polls()) {
  const sales = batches.flatMap((batch) => batch.records);
  // Passing the consumer commits its offsets in the same transaction as the invoices.
  await producer.transaction(
    async (transaction) => {
      await transaction.send(sales.map(({ value }) => ({ topic: 'invoices', value: `invoice for ${value}` })));
      if (process.argv.includes('--crash')) process.kill(process.pid, 'SIGKILL');
    },
    { consumer },
  );
  console.log(`committed ${sales.length} invoices`);
}
