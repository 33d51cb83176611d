/** Captures the changes of a PostgreSQL table with a Connect worker, which is killed and replaced halfway. */
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { codec } from '@fleetmq/client';
import { waitFor } from '@fleetmq/shared/testing/wait';
import { connectWorker } from '../java/connect-worker.ts';
import { jvmWait } from '../java/java.ts';
import { startPostgres } from '../postgres.ts';
import type { Suite } from '../suite.ts';

const connector = (port: number) => ({
  'connector.class': 'io.debezium.connector.postgresql.PostgresConnector',
  'database.hostname': '127.0.0.1',
  'database.port': port,
  'database.user': 'postgres',
  'database.dbname': 'postgres',
  'plugin.name': 'pgoutput',
  'exactly.once.support': 'required',
  'key.converter': 'org.apache.kafka.connect.json.JsonConverter',
  'value.converter': 'org.apache.kafka.connect.json.JsonConverter',
  'topic.prefix': 'shop',
  'topic.creation.default.partitions': 1,
  'topic.creation.default.replication.factor': -1,
  'topic.creation.default.cleanup.policy': 'compact',
  'topic.creation.default.max.message.bytes': 20 * 1024 * 1024,
  'producer.override.max.request.size': 20 * 1024 * 1024,
});

/** Returns the row's ID, the operation and the new item, as in "1 u coffee". */
function summarize({ key, value }): string {
  const { op, after } = value ? JSON.parse(value).payload : { op: 'tombstone' };
  const item = after?.item.length > 100 ? `${after.item.length} characters` : after?.item;
  return [JSON.parse(key).payload.id, op, item].filter(Boolean).join(' ');
}

export const suite: Suite = {
  client: 'Debezium 3.8.0',
  covers:
    'A snapshot and the changes of a PostgreSQL table, exactly once, while the worker is killed and replaced, and a row of 3.5 MB',
  async run({ directory, startCluster, check }) {
    const { address, fleet } = await startCluster();
    const { startWorker, rest } = await connectWorker(directory, address, 'debezium');
    await using postgres = await startPostgres(join(directory, 'postgres.log'));
    const expected = [];

    async function assertCaptured(...events: string[]) {
      expected.push(...events);
      const options = {
        topic: 'shop.public.orders',
        from: 'earliest',
        until: 'end',
        key: codec.string,
        value: codec.string,
      };
      const read = () => Array.fromAsync(fleet.client.consumer(options), summarize);
      await waitFor(`the event "${events.at(-1)}"`, async () => (await read()).includes(events.at(-1)), jvmWait);
      assert.deepEqual(await read(), expected);
    }

    await postgres.sql(
      "CREATE TABLE orders (id int PRIMARY KEY, item text); INSERT INTO orders VALUES (1, 'tea'), (2, 'milk')",
    );
    {
      await using _worker = await startWorker();
      await check('the snapshot has the existing rows', async () => {
        await waitFor('the connector', () => rest('PUT', 'shop/config', connector(postgres.port)), jvmWait);
        await assertCaptured('1 r tea', '2 r milk');
      });
      await check('an insert, an update and a delete follow in order', async () => {
        await postgres.sql("INSERT INTO orders VALUES (3, 'rice')");
        await postgres.sql("UPDATE orders SET item = 'coffee' WHERE id = 1; DELETE FROM orders WHERE id = 2");
        await assertCaptured('3 c rice', '1 u coffee', '2 d', '2 tombstone');
      });
    }
    await postgres.sql("INSERT INTO orders VALUES (4, 'salt')");
    await using _worker = await startWorker();
    await check('a new worker resumes without losing or repeating a change', async () => {
      await assertCaptured('4 c salt');
      await postgres.sql("UPDATE orders SET item = 'pepper' WHERE id = 4");
      await assertCaptured('4 u pepper');
    });
    await check('a row of 3.5 MB is captured, and so is the next one', async () => {
      await postgres.sql("INSERT INTO orders VALUES (5, repeat('x', 3500000)), (6, 'oil')");
      await assertCaptured('5 c 3500000 characters', '6 c oil');
    });
  },
};
