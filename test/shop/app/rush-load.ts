/**
 * The heavy uses of the `rush` event, all at once: growing queues, bulk writes, visitors' feeds and Kafka replays. It reports its
 * progress to its parent. A write may fail with a retriable error, and is then repeated. Any other error ends the process.
 */
import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { codec, connect, NonRetriableError } from '@fleetmq/client/node';
import { connect as connectPage } from '@fleetmq/client/web';
import { Kafka, logLevel } from 'kafkajs';
import { isOutage } from './outage.ts';
import { bulkTopic, feedTopic, type Progress, resultIdOf, round, tenants } from './rush-plan.ts';

/** How many queues receive jobs at a time, and how many visitors arrive at a time. */
const laneCount = 10;
const writerCount = 4;
const replayCount = 2;
const roomCount = 200;
const feedsPerVisitor = 20;
const burst = { records: 2_048, recordBytes: 1_024 };

const { url, kafka, passwordFile, visitorCount } = JSON.parse(process.argv[2]);
const ca = readFileSync(process.env['NODE_EXTRA_CA_CERTS'], 'utf8');
const auth = { username: 'shop', password: readFileSync(passwordFile, 'utf8').trimEnd() };
const connectBackend = () => connect({ url, tls: { ca }, auth, timeoutMs: 120_000 });
const client = await connectBackend();
const progress: Progress = { rounds: listOf(laneCount, () => 0), writtenBytes: 0, replayedBytes: 0, shown: 0 };

setInterval(() => process.send(progress), 500);
const poster = client.producer({ value: codec.string });
await Promise.all(listOf(roomCount, post));
await Promise.all(listOf(laneCount, admitVisitors));
void keepPosting();
await Promise.all(listOf(replayCount, replay));
for (let writer = 0; writer < writerCount; writer++) void writeBulk(writer);
for (let lane = 0; lane < laneCount; lane++) void growQueues(lane);

async function growQueues(lane: number) {
  const names = tenants.filter((_, index) => index % laneCount === lane);
  const queues = names.map((name) => client.queue(name, { value: codec.string }));
  for (const queue of queues) queue.work(runJob, { concurrency: 5 });
  for (let number = 0; ; number++) {
    const jobs = [
      ...listOf(round.delayed, (n) => ({ value: 'remind', jobId: longId(number, n), delayMs: 86_400_000 })),
      ...listOf(round.dead, (n) => ({ value: 'fail', jobId: `dead-${number}-${n}` })),
      ...listOf(round.results, (n) => ({ value: 'report', jobId: resultIdOf(number, n) })),
    ];
    for (const queue of queues) {
      await persist(() => queue.addMany(jobs));
      await queue.result(jobs.at(-1).jobId);
    }
    progress.rounds[lane] += 1;
  }
}

function runJob({ value }) {
  if (value === 'fail') throw new NonRetriableError(randomText(800));
  return randomText(round.resultLength);
}

/** The writers keep pace with the queues, so that the disk holds their data however long those take. */
async function writeBulk(writer: number) {
  const own = await connectBackend();
  const producer = own.producer({ value: codec.string });
  for (;;) {
    while (progress.writtenBytes > round.bulkBytes * (Math.min(...progress.rounds) + 1)) await sleep(100);
    const values = listOf(burst.records, () => randomText(burst.recordBytes));
    const send = () => producer.send(values.map((value) => ({ topic: bulkTopic, value })));
    const load = () => own.load(bulkTopic, [`text\n${values.join('\n')}\n`], { format: 'csv' });
    await persist(writer % 2 === 0 ? send : load);
    progress.writtenBytes += burst.records * burst.recordBytes;
  }
}

/** Reads the bulk topic, and starts again whenever it reaches the end. */
async function replay(group: number) {
  const sasl = { mechanism: 'scram-sha-256', ...auth };
  const connection = { brokers: [kafka], ssl: { ca }, sasl, connectionTimeout: 30_000, logLevel: logLevel.WARN };
  const consumer = new Kafka(connection).consumer({ groupId: `replay-${process.pid}-${group}` });
  await consumer.connect();
  await consumer.subscribe({ topic: bulkTopic, fromBeginning: true });
  const eachBatch = async ({ batch }) => {
    const { topic, partition, messages } = batch;
    progress.replayedBytes += messages.length * burst.recordBytes;
    if (batch.offsetLag() === '0') consumer.seek({ topic, partition, offset: '0' });
    // A replay at full speed would leave the other uses little CPU time.
    await sleep(1_000);
  };
  await consumer.run({ eachBatch, autoCommit: false });
}

function post(number: number) {
  return persist(() => poster.send(feedTopic, randomText(1_000), { key: roomOf(number) }));
}

async function keepPosting() {
  for (let number = 0; ; number++) {
    await post(number);
    await sleep(250);
  }
}

async function admitVisitors(lane: number) {
  for (let visitor = lane; visitor < visitorCount; visitor += laneCount) await visit(visitor);
}

/** Resolves once each of the visitor's feeds has delivered a record. */
async function visit(visitor: number) {
  const scope = [{ operation: 'READ', resourceType: 'key', resourceName: feedTopic, keyPrefix: 'room-' }];
  const { token } = await persist(() => client.createToken({ subject: `visitor-${visitor}`, scope }));
  const page = await persist(() => connectPage({ url, auth: { token }, timeoutMs: 120_000 }));
  const open = (feed: number) => {
    const onlyKeys = [roomOf(visitor * feedsPerVisitor + feed)];
    const records = page.consumer({ topic: feedTopic, onlyKeys, from: 'earliest' });
    return new Promise((resolve) => void show(records, resolve));
  };
  await Promise.all(listOf(feedsPerVisitor, open));
}

async function show(feed, onRecord) {
  for await (const _ of feed) {
    progress.shown += 1;
    onRecord();
  }
  assert.fail('a feed has ended');
}

async function persist(call) {
  for (;;) {
    try {
      return await call();
    } catch (error) {
      if (!isOutage(error)) throw error;
      process.stderr.write(`a request failed: ${error.message}\n`);
      await sleep(1_000);
    }
  }
}

function roomOf(number: number): string {
  return `room-${number % roomCount}`;
}

function longId(roundNumber: number, index: number): string {
  return `reminder-${roundNumber}-${index}-`.padEnd(150, 'x');
}

function randomText(length: number): string {
  return randomBytes((3 * length) / 4).toString('base64');
}

function listOf(length: number, create) {
  return Array.from({ length }, (_, index) => create(index));
}
