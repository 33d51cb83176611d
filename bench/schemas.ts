/** The `schemas` suite measures queries on a protobuf topic, and what enforcing a schema costs a producer. */
import assert from 'node:assert/strict';
import { valueCodecOf } from '@fleetmq/client/formats';
import { type Client, connect, type Producer, type SchemaSource } from '@fleetmq/client/node';
import { buildOrder } from '@fleetmq/schema/testing';
import type { AppCase, Comparison } from './apps/app-case.ts';
import type { AppSuite } from './apps/run-cases.ts';
import { filter, orders, partitions } from './queries/fleet.ts';
import { startSingleNode } from './targets/single-node.ts';

type Node = Awaited<ReturnType<typeof startSingleNode>>;

const rule = (text: string): string => `[(buf.validate.field).${text}]`;
const protobufOf = (ruleOf: (text: string) => string): SchemaSource =>
  buildOrder(`uint64 id = 1; string customer = 2 ${ruleOf('string.min_len = 1')}; string country = 3 ${ruleOf('string.pattern = "^C[0-9]+$"')};
    int32 amount = 4 ${ruleOf('int32.gt = -1')}; string status = 5; string note = 6;`);
const text = { type: 'string' };
const jsonSchema = {
  type: 'object',
  properties: {
    id: { type: 'integer' },
    customer: { ...text, minLength: 1 },
    country: { ...text, pattern: '^C[0-9]+$' },
    amount: { type: 'integer', minimum: 0 },
    status: text,
    note: text,
  },
};

const query: AppCase<Node> = {
  name: 'query',
  method: `The same orders of six fields are stored as protobuf and as JSON, and scanned with \`${filter.where}\`.`,
  async prepare({ target, stack, scale }) {
    const client = stack.use(await connect({ url: target.url }));
    const count = 1_000 * Math.ceil(1_000 * scale);
    await (await createTopic(client, 'protobuf', protobufOf(rule), false)).write(count);
    await (await createTopic(client, 'json', undefined, false)).write(count);
    const scan = async (topic: string): Promise<number> => {
      const startMs = performance.now();
      assert.equal((await client.query({ topic, where: filter.where }).toArray()).length, count / 1_000);
      return (1_000 * count) / (performance.now() - startMs);
    };
    return async () => [
      {
        title: 'Query on protobuf against JSON',
        unit: 'records/s',
        value: await scan('protobuf'),
        baseline: await scan('json'),
        target: { atLeast: 0.7 },
      },
    ];
  },
};

const enforcement: AppCase<Node> = {
  name: 'enforcement',
  method: 'One client writes those orders, already encoded, to a topic with `schema.enforce=true` and to one without.',
  async prepare({ target, stack, scale }) {
    const client = stack.use(await connect({ url: target.url }));
    const schemas = {
      protobuf: protobufOf(() => ''),
      'protobuf with three rules': protobufOf(rule),
      'a JSON Schema': { jsonSchema },
    };
    const topics = await Promise.all(
      Object.entries(schemas).map(async ([name, schema], index) => ({
        name,
        on: await createTopic(client, `on-${index}`, schema, true),
        off: await createTopic(client, `off-${index}`, schema, false),
      })),
    );
    return async () => {
      const comparisons: Comparison[] = [];
      for (const { name, on, off } of topics) {
        const [value, baseline] = [await on.write(1_500_000 * scale), await off.write(1_500_000 * scale)];
        comparisons.push({
          title: `Bulk writes enforcing ${name} against not enforcing`,
          unit: 'records/s',
          value,
          baseline,
        });
      }
      const { on, off } = topics[1] as (typeof topics)[number];
      const [value, baseline] = [await on.writeSingly(2_000 * scale), await off.writeSingly(2_000 * scale)];
      return [
        ...comparisons,
        {
          title: 'One awaited record at a time, with three rules against not enforcing',
          unit: 'records/s',
          value,
          baseline,
        },
      ];
    };
  },
};

export const schemasSuite: AppSuite<Node> = {
  name: 'schemas',
  title: 'Schemas',
  clusterOf: () => startSingleNode,
  cases: [query, enforcement],
};

/** Returns functions that write orders to the new topic, and resolve with the records per second. */
async function createTopic(client: Client, topic: string, schema: SchemaSource | undefined, enforces: boolean) {
  const { admin } = client;
  await admin.createTopic(topic, { partitions, config: { 'schema.enforce': String(enforces) } });
  if (schema !== undefined) await admin.schemas.set(topic, schema);
  if (enforces) {
    await using producer = client.producer();
    await assert.rejects(producer.send(topic, 'invalid'), { code: 'SCHEMA_VIOLATION' });
  }
  const encode = (schema && valueCodecOf(await admin.schemas.get(topic))?.encode) ?? Buffer.from;
  const sample = Array.from(orders(topic, 10_000), (record) => ({ ...record, value: encode(record.value) }));
  function* records(count: number): Iterable<(typeof sample)[number]> {
    for (let index = 0; index < count; index++) yield sample[index % sample.length] as (typeof sample)[number];
  }
  const timed = (send: (producer: Producer, count: number) => Promise<unknown>) => async (count: number) => {
    await using producer = client.producer();
    const startMs = performance.now();
    await send(producer, count);
    return (1_000 * count) / (performance.now() - startMs);
  };
  return {
    write: timed((producer, count) => producer.sendBatch(records(count))),
    writeSingly: timed(async (producer, count) => {
      for (const record of records(count)) await producer.send(record);
    }),
  };
}
