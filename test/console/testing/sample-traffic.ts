/** An invented shop's topics, consumers and queue, which give the console something to show. */
import { setTimeout as sleep } from 'node:timers/promises';
import { type Client, codec } from '@fleetmq/client/node';

const countries = ['US', 'US', 'US', 'DE', 'DE', 'JP', 'BR', 'GB', 'GB', 'IN', 'FR'];
const items = ['espresso beans', 'grinder', 'filter papers', 'kettle', 'mug', 'green tea', 'scale'];
const topics = { orders: 6, payments: 6, 'page-views': 12, shipments: 3, inventory: 3, 'audit-log': 1 };

/** Writes and reads until the result is disposed of. */
export async function startSampleTraffic(client: Client): Promise<AsyncDisposable> {
  for (const [topic, partitions] of Object.entries(topics)) await client.admin.topics.create(topic, { partitions });
  const stopping = new AbortController();
  const producer = client.producer({ value: codec.json(), lingerMs: 50 });
  let id = 0;
  const write = async () => {
    for (let tick = 0; !stopping.signal.aborted; tick++) {
      const sends = Array.from({ length: Math.round(150 + 50 * Math.sin(tick / 25) + 25 * Math.sin(tick / 7)) }, () => {
        const pick = Math.imul(++id, 0x9e3779b1) >>> 8;
        const order = {
          id: 481_000 + id,
          item: items[pick % 7],
          total: (pick % 24_000) / 100,
          country: countries[pick % 11],
          express: pick % 5 === 0,
        };
        const topic = ['orders', 'orders', 'payments', 'page-views', 'page-views', 'page-views', 'shipments'][id % 7];
        return producer.send(topic, order, { key: `user-${pick % 900}`, headers: { source: 'checkout' } });
      });
      await Promise.all([...sends, sleep(200)]);
    }
  };
  const read = async (group: string, topic: string, pauseMs: number) => {
    const consumer = client.consumer({ group, topic, from: 'earliest' });
    stopping.signal.addEventListener('abort', () => consumer.close());
    for await (const _ of consumer.batches()) await sleep(pauseMs);
  };
  await client.admin.queues.create('receipts', { attempts: 2, keepResultsMs: 600_000 });
  const receipts = client.queue('receipts', { value: codec.json() });
  const worker = receipts.work(sendReceipt, { concurrency: 8 });
  const addJobs = async () => {
    for (let order = 481_000; !stopping.signal.aborted; order++) {
      await receipts.add(
        { order, to: `user-${order % 900}@example.com` },
        { delayMs: order % 9 === 0 ? 3_600_000 : 0 },
      );
      await sleep(40);
    }
    await worker.close();
  };
  const running = Promise.all([
    addJobs(),
    write(),
    read('billing', 'orders', 0),
    read('fraud-check', 'payments', 0),
    read('analytics', 'page-views', 40),
  ]);
  return {
    async [Symbol.asyncDispose]() {
      stopping.abort();
      await running;
    },
  };
}

async function sendReceipt({ value: { order, to } }) {
  await sleep(300);
  if (order % 103 === 0) throw new Error(`550 the mailbox ${to} does not exist`);
  return { sent: true };
}
