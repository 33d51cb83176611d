/**
 * The shop, as one row per feature. It uses only the public API, and must have no recovery code: an error in a loop, a worker or
 * a page ends the backend, and so fails the run.
 *
 * Each feature handles numbered units of work, such as an order or a chat message, so the same checks apply to all.
 */
import assert from 'node:assert/strict';
import { type Client, codec, partitionOfKey } from '@fleetmq/client/node';
import type { StubHistory } from '@fleetmq/faults/stub-caller';
import { Kafka, logLevel } from 'kafkajs';
import type { Page } from 'playwright-core';
import { runStubCaller } from './stub-caller.ts';
import { type Login, runWorkCaller } from './work-caller.ts';

export interface Shop {
  readonly client: Client;
  readonly login: Login;
  /** The history checker examines this after each event. */
  readonly history: StubHistory;
  /** Opens a user's page in Chromium, where page.ts, or small-page.ts for a feature with `hasSmallClient`, defines `shop`. */
  visit(user: string, scope: readonly object[], callbacks?: Record<string, (...values) => unknown>): Promise<Page>;
  /** Reports that a unit has reached the end of its path. */
  deliver(unit: number): void;
}

export interface Feature {
  readonly name: string;
  /** The settings of its topics and queues, which start with `firstPartitions` partitions. */
  readonly topics?: Record<string, Record<string, string>>;
  readonly queues?: Record<string, object>;
  /** Groups and queues deliver at least once. Any other repeat is a fault. */
  readonly mayRepeat?: boolean;
  /** Its page uses `@fleetmq/client/page`. The last release cannot serve that, so the feature opens only after the upgrade. */
  readonly hasSmallClient?: boolean;
  /** Starts its loops, and returns the function that submits a unit and resolves on its acknowledgment. */
  open(shop: Shop): Promise<(unit: number) => Promise<unknown>>;
  /** Reads which units have taken effect in the cluster, with one entry for each time that they have. */
  readStored(client: Client, acknowledged: readonly number[]): Promise<number[]>;
}

export const firstPartitions = 2;

const json = { value: codec.json() };
/** As the table reference advises, so that keys keep their partitions when the topic grows. */
const table = { ...json, partitioner: ({ key }) => key && partitionOfKey(key, firstPartitions) };
const tableTopic = { 'cleanup.policy': 'compact', 'max.compaction.lag.ms': '10min' };
const roomTopic = { erasable: 'true', 'retention.ms': '-1' };
const queueSettings = { attempts: 10, backoffMs: 100, keepResultsMs: 86_400_000 };
const rooms = ['lobby', 'returns', 'support'];

export const features: readonly Feature[] = [
  {
    // A group turns each order into an invoice in a transaction, and a Kafka consumer books the invoices.
    name: 'orders',
    topics: { orders: {}, invoices: {} },
    mayRepeat: true,
    async open({ client, login, deliver }) {
      void bill(client);
      await book(login, deliver);
      const producer = client.producer(json);
      return (unit) => producer.send('orders', unit, { key: `customer-${unit % 20}` });
    },
    readStored: (client) => readValues(client, 'invoices'),
  },
  {
    // Each job is added twice under one ID and saves its state. Every third then fails, and its retry must find that state.
    name: 'receipts',
    queues: { receipts: queueSettings },
    async open({ client, deliver }) {
      const receipts = client.queue('receipts', json);
      receipts.work(mailReceipt, { concurrency: 8 });
      return async (unit) => {
        const jobId = `receipt-${unit}`;
        await receipts.add({ unit }, { jobId });
        await receipts.add({ unit }, { jobId });
        void receipts.result(jobId).then(deliver);
      };
    },
    readStored: (client) => readResults(client, 'receipts'),
  },
  {
    // A page adds jobs and awaits their results, and a program without our client runs them.
    name: 'labels',
    queues: { labels: queueSettings },
    async open({ login, visit, deliver }) {
      void runWorkCaller(login, 'labels', (job) => job.text);
      const scope = [{ operation: 'ALL', resourceType: 'key', resourceName: 'labels', key: 'dan' }];
      const page = await visit('dan', scope, { show: deliver });
      return (unit) => page.evaluate((unit) => shop.orderLabel(unit), unit);
    },
    readStored: (client) => readResults(client, 'labels'),
  },
  {
    // A program with only generated stubs produces each parcel, turns it into a shipment in a transaction, and reads that in a group.
    name: 'parcels',
    topics: { parcels: {}, shipments: {} },
    mayRepeat: true,
    async open(context) {
      const produce = runStubCaller(context, 'parcels', 'shipments');
      return (unit) => produce(unit, unit % firstPartitions);
    },
    readStored: (client) => readValues(client, 'shipments'),
  },
  {
    // The backend updates a table of carts, which a page shows.
    name: 'carts',
    topics: { carts: tableTopic },
    async open({ client, visit, deliver }) {
      const scope = [{ operation: 'READ', resourceType: 'key', resourceName: 'carts', keyPrefix: 'eve/' }];
      const page = await visit('eve', scope, { show: deliver });
      await page.evaluate(() => shop.watchCarts());
      const carts = await client.table('carts', table);
      return (unit) => carts.update(`eve/${Math.floor(unit / 10)}`, (items = []) => [...items, unit]);
    },
    async readStored(client) {
      await using carts = await client.table('carts', table);
      return [...carts.values()].flat();
    },
  },
  {
    // A page posts to the rooms that it follows.
    name: 'rooms',
    topics: { messages: roomTopic, members: tableTopic },
    async open(context) {
      return await enterRooms(context, 'ann', 'messages', { show: context.deliver });
    },
    readStored: (client) => readValues(client, 'messages'),
  },
  {
    // The backend erases each review that a page posts, and the page hides it.
    name: 'erasing',
    topics: { reviews: roomTopic, members: tableTopic },
    // A retried call can store a second marker.
    mayRepeat: true,
    async open(context) {
      const units = new Map<string, number>();
      const hide = (partition, offset) => context.deliver(units.get(`${partition}:${offset}`));
      const post = await enterRooms(context, 'bob', 'reviews', { show: () => undefined, hide });
      return async (unit) => {
        const { partition, offset } = await post(unit);
        units.set(`${partition}:${offset}`, unit);
        await context.client.admin.erase('reviews', { key: roomOf(unit), partition, offset });
      };
    },
    async readStored(client, acknowledged) {
      const visible = new Set(await readValues(client, 'reviews', { onlyKeys: rooms }));
      return acknowledged.filter((unit) => !visible.has(unit));
    },
  },
  {
    // A page asks questions, and reads each answer as a stream. Every third answer breaks off once, and starts again.
    name: 'answers',
    topics: { chunks: { 'backup.enable': 'false' } },
    queues: { answers: { ...queueSettings, streamTopic: 'chunks' } },
    hasSmallClient: true,
    async open({ client, visit, deliver }) {
      client.queue('answers', json).work(writeAnswer, { concurrency: 8 });
      const scope = [{ operation: 'ALL', resourceType: 'key', resourceName: 'answers', keyPrefix: 'fay/' }];
      const show = (unit, text) => {
        assert.equal(text, wordsOf(unit).join(''));
        deliver(unit);
      };
      const page = await visit('fay', scope, { show });
      return (unit) => page.evaluate((unit) => shop.ask(unit), unit);
    },
    readStored: (client) => readResults(client, 'answers'),
  },
  {
    // A page posts to rooms, and shows each of them with a view.
    name: 'views',
    topics: { comments: roomTopic, members: tableTopic },
    hasSmallClient: true,
    async open(context) {
      return await enterRooms(context, 'gil', 'comments', { show: context.deliver });
    },
    readStored: (client) => readValues(client, 'comments'),
  },
];

async function bill(client: Client) {
  const group = { group: 'billing', from: 'earliest', commit: 'manual', unavailableTimeoutMs: Infinity };
  const consumer = client.consumer({ topic: 'orders', ...group });
  const producer = client.transactionalProducer({ transactionalId: 'billing-1', deliveryTimeoutMs: 3_600_000 });
  await producer.run(consumer, async (transaction, orders) => {
    const invoices = orders.map(({ key, value }) => ({ topic: 'invoices', key, value }));
    await transaction.send(invoices);
  });
  assert.fail('the loop over the orders has ended');
}

async function book({ kafka, ca, username, password }: Login, deliver: Shop['deliver']) {
  const sasl = {
    mechanism: 'scram-sha-256',
    username,
    get password() {
      return password();
    },
  };
  const connection = { brokers: [kafka], ssl: { ca }, sasl, connectionTimeout: 10_000, logLevel: logLevel.WARN };
  // By default, KafkaJS takes five minutes to notice added partitions.
  const consumer = new Kafka(connection).consumer({ groupId: 'accounting', metadataMaxAge: 10_000 });
  consumer.on(consumer.events.CRASH, async ({ payload }) => {
    // KafkaJS only logs what a listener throws.
    if (!payload.restart) void Promise.reject(payload.error);
  });
  await consumer.connect();
  await consumer.subscribe({ topic: 'invoices', fromBeginning: true });
  await consumer.run({ eachMessage: async ({ message }) => deliver(Number(message.value)) });
}

async function mailReceipt(job) {
  const { unit, pdf } = job.value;
  if (pdf !== undefined) return unit;
  await job.updateValue({ unit, pdf: `receipt-${unit}.pdf` });
  if (unit % 3 === 0) throw new Error('the mail server is busy');
  return unit;
}

function wordsOf(unit: number): string[] {
  return ['the ', 'answer ', 'is ', String(unit)];
}

async function writeAnswer(job) {
  for (const word of wordsOf(job.value)) {
    await job.write(word);
    if (job.value % 3 === 0 && job.attempt === 1) throw new Error('the model is busy');
  }
  return job.value;
}

/** Makes the user a member of every room, and returns the function that posts from the user's page. */
async function enterRooms({ client, visit }: Shop, user: string, topic: string, callbacks) {
  await using members = await client.table('members', table);
  for (const room of rooms) await members.set(`${user}/${room}`, {});
  const scope = [{ operation: 'ALL', resourceType: 'key', resourceName: topic, keysFrom: 'members' }];
  const page = await visit(user, scope, callbacks);
  for (const room of rooms) await page.evaluate((values) => shop.follow(...values), [topic, room]);
  return (unit: number) => page.evaluate((values) => shop.post(...values), [topic, roomOf(unit), unit]);
}

function roomOf(unit: number): string {
  return rooms[unit % rooms.length];
}

function readValues(client: Client, topic: string, options = {}): Promise<number[]> {
  const records = client.consumer({ topic, from: 'earliest', until: 'end', ...json, ...options });
  return Array.fromAsync(records, ({ value }) => value);
}

function readResults(client: Client, queue: string): Promise<number[]> {
  const jobs = client.admin.queues.jobs(queue, { state: 'completed' });
  return Array.fromAsync(jobs, ({ result }) => Number(new TextDecoder().decode(result)));
}
