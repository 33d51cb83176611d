/** Measures what enforcing a schema costs a producer. */
import assert from 'node:assert/strict';
import { valueCodecOf } from '@fleetmq/client/formats';
import { type Client, connect, type SchemaSource } from '@fleetmq/client/node';
import { buildOrder } from '@fleetmq/schema/testing';
import { compareSlicedRates, withServerCpu } from '../server-cpu.ts';
import { alternate, sizedByRate } from '../slices.ts';
import type { startSingleNode } from '../targets/single-node.ts';
import type { AppCase, Comparison } from './app-case.ts';

type Node = Awaited<ReturnType<typeof startSingleNode>>;

const partitions = 4;
const rule = (text: string): string => `[(buf.validate.field).${text}]`;
const fields = `uint64 id = 1; string customer = 2 ${rule('string.min_len = 1')};
  string country = 3 ${rule('string.pattern = "^C[0-9]+$"')}; int32 amount = 4 ${rule('int32.gt = -1')};
  string status = 5; string note = 6;`;

export const schemaCost: AppCase<Node> = {
  name: 'schemas',
  method:
    'One client writes encoded protobuf orders, with six fields and three validation rules, to `fleetmq server`. ' +
    'The baseline is a topic with the same schema and `schema.enforce=false`.',
  async prepare({ target, stack, scale }) {
    const client = stack.use(await connect({ url: target.url }));
    const schema = buildOrder(fields);
    const [on, off] = [
      await createTopic(target, client, 'on', schema, true),
      await createTopic(target, client, 'off', schema, false),
    ];
    const compare = async (title: string, load: keyof typeof on): Promise<Comparison[]> => {
      const slices = await alternate(scale, [
        { target, slice: on[load] },
        { target, slice: off[load] },
      ]);
      return compareSlicedRates(title, ...slices);
    };
    return [
      () => compare('Bulk writes with an enforced schema against without', 'write'),
      () => compare('One awaited record at a time with an enforced schema against without', 'writeSingly'),
    ];
  },
};

/** Returns functions that write a slice of orders to the new topic, and resolve with their rate. */
async function createTopic(node: Node, client: Client, topic: string, schema: SchemaSource, enforces: boolean) {
  const { admin } = client;
  await admin.topics.create(topic, { partitions, config: { 'schema.enforce': String(enforces) } });
  await admin.schemas.set(topic, schema);
  if (enforces) {
    await using producer = client.producer();
    await assert.rejects(producer.send(topic, 'invalid'), { code: 'SCHEMA_VIOLATION' });
  }
  const encode = valueCodecOf(await admin.schemas.get(topic))?.encode;
  assert.ok(encode);
  const sample = Array.from({ length: 10_000 }, (_, id) => {
    const customer = `customer-${(id * 7919) % 100_000}`;
    const note = 'leave the parcel at the front door';
    const order = { id, customer, country: `C${id % 40}`, amount: id % 1000, status: 'paid', note };
    return { topic, partition: id % partitions, key: customer, value: encode(JSON.stringify(order)) };
  });
  function* records(count: number): Iterable<(typeof sample)[number]> {
    for (let index = 0; index < count; index++) yield sample[index % sample.length] as (typeof sample)[number];
  }
  const producer = client.producer();
  const timed = (send: (count: number) => Promise<unknown>) => (count: number) =>
    withServerCpu(node, count, async () => {
      const startMs = performance.now();
      await send(count);
      await producer.flush();
      return (1_000 * count) / (performance.now() - startMs);
    });
  const write = timed((count) => producer.sendBatch(records(count)));
  const writeSingly = timed(async (count) => {
    for (const record of records(count)) await producer.send(record);
  });
  return { write: sizedByRate(40_000, write), writeSingly: sizedByRate(200, writeSingly) };
}
