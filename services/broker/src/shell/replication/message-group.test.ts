/** Counts the messages between a real leader and a follower's stream, whose partitions respond when the test says so. */
import assert from 'node:assert/strict';
import { PassThrough } from 'node:stream';
import { type TestContext, test } from 'node:test';
import { setImmediate as settle } from 'node:timers/promises';
import { openLog } from '@fleetmq/log';
import { MemoryDisk } from '@fleetmq/log/testing';
import { effectiveTopicConfig } from '@fleetmq/metadata';
import { BatchBuilder, defaultBatchLimits, validateProduced } from '@fleetmq/record';
import type { LaneTransport } from '@fleetmq/rpc';
import {
  BufferPool,
  DomainError,
  type LeaderEpoch,
  type Lease,
  seededRandom,
  silentLogger,
  tableChecksum,
} from '@fleetmq/shared';
import { HandClock } from '@fleetmq/shared/testing';
import {
  decodeReplicateAnswers,
  decodeReplicateGroup,
  type ReplicateAnswer,
  type ReplicateMessage,
} from '../../wire/replicate.ts';
import { ByteBudget } from '../byte-budget.ts';
import { Replica } from '../partitions/replica.ts';
import type { AnswerTo } from './follower.ts';
import { defaultLinkLimits } from './link-options.ts';
import { runReplicationStream } from './replication-stream.ts';
import { Replicator } from './replicator.ts';

const matched = {
  errorCode: undefined,
  errorMessage: '',
  diverged: false,
  divergingEpoch: 0,
  divergingEndOffset: 0,
  brokerEpoch: 1,
  endOffset: 0,
};

class Follower {
  readonly buffers = new BufferPool();
  readonly waiting: { message: ReplicateMessage; answer: AnswerTo; lease: Lease | undefined }[] = [];
  /** The number of partitions in each message. */
  sizes: { requests: number[]; responses: number[] } = { requests: [], responses: [] };

  rawBidi() {
    const requests = new PassThrough({ objectMode: true });
    const closing = new AbortController();
    const send = (message: Uint8Array | { pieces: Uint8Array[] }): boolean => {
      const bytes = 'pieces' in message ? Buffer.concat(message.pieces) : message;
      const pooled = this.buffers.take(bytes.length)?.bytes;
      pooled?.set(bytes);
      this.sizes.requests.push(decodeReplicateGroup(bytes).length);
      requests.write(pooled ?? bytes);
      return true;
    };
    return { send, close: () => closing.abort(), responses: this.#serve(requests, closing.signal) };
  }

  /** Responds to the oldest messages, each in the way that its entry says. By default, all succeed. */
  async respond(outcomes: Partial<ReplicateAnswer>[] = this.waiting.map(() => ({}))): Promise<void> {
    for (const [index, { message, answer, lease }] of this.waiting.splice(0, outcomes.length).entries()) {
      answer({ ...message, ...matched, durableEndOffset: message.leaderEndOffset, ...outcomes[index] });
      lease?.release();
    }
    await settle();
  }

  async *#serve(requests: AsyncIterable<Uint8Array>, signal: AbortSignal): AsyncGenerator<Uint8Array> {
    const responses = runReplicationStream(requests, {
      receiver: {
        addStream: () => () => undefined,
        handle: (message, answer, lease) => this.waiting.push({ message, answer, lease }),
      },
      buffers: this.buffers,
      bytesMax: 1_000_000,
      signal,
    });
    for await (const response of responses) {
      this.sizes.responses.push(decodeReplicateAnswers(response).length);
      yield response;
    }
  }
}

async function openLeader(partition: number, replicator: Replicator, { timers }: HandClock): Promise<Replica> {
  const settings = { config: new Map() };
  const replica = new Replica({
    localId: 1,
    topicId: 'a'.repeat(32),
    topic: 't',
    partition,
    replicationFactor: 2,
    highWatermark: 0,
    config: effectiveTopicConfig(settings, settings, 2),
    waitersMax: 10,
    pendingBudget: new ByteBudget('batches', 1_000_000),
    listener: {
      onProgress: (each) => replicator.onProgress(each),
      onRoleChange: (each) => replicator.refresh(each),
      onFailure() {},
      onAckWaiting() {},
    },
    clock: { monotonicMs: () => 0, wallMs: () => 0 },
  });
  const onDurable = (end: number): void => replica.onDurable(end);
  replica.attach(await openLog({ disk: new MemoryDisk(), folder: 'l', checksum: tableChecksum, timers, onDurable }));
  replica.assign({ replicas: [1, 2], inSyncReplicas: [1, 2], leaderId: 1, leaderEpoch: 1, partitionEpoch: 1 });
  return replica;
}

async function startLink(t: TestContext, partitions: number) {
  const time = new HandClock();
  const follower = new Follower();
  const replicator = new Replicator({
    localId: 1,
    clock: time.clock,
    timers: time.timers,
    logger: silentLogger,
    random: seededRandom(1),
    limits: defaultLinkLimits,
    catchUpBytesPerSecond: 0,
    moveLimitOf: () => undefined,
    clusterId: () => 'c',
    brokerEpoch: () => 1,
    metadataVersion: () => 1,
    addressOf: () => ({ url: 'http://follower', brokerEpoch: 1 }),
    transportOf: () => follower as unknown as LaneTransport,
  });
  t.after(() => replicator.stop());
  const replicas = await Promise.all(Array.from({ length: partitions }, (_, at) => openLeader(at, replicator, time)));
  await settle();
  await follower.respond();
  follower.sizes = { requests: [], responses: [] };
  /** Appends one record to every partition. */
  const append = async (bytesOf = (_partition: number) => 10): Promise<void> => {
    for (const replica of replicas) {
      const builder = new BatchBuilder();
      builder.append(undefined, new Uint8Array(bytesOf(replica.partition)), [], 0);
      const batch = validateProduced(builder.build({}, tableChecksum).bytes, defaultBatchLimits, tableChecksum);
      replica.openLog().appendAsLeader(batch, { leaderEpoch: 1 as LeaderEpoch, appendTimeMs: 1 });
      replica.onAppended();
    }
    await settle();
  };
  const pass = async (ms: number): Promise<void> => {
    time.moveTo(time.nowMs + ms);
    await settle();
  };
  return { time, follower, replicas, append, pass, watermarks: () => replicas.map(({ state }) => state.highWatermark) };
}

test('100 partitions cost one request, one response and a few readings of the clock', async (t) => {
  const { time, follower, append, watermarks } = await startLink(t, 100);
  const { mock } = t.mock.method(time.clock, 'monotonicMs');
  await append();
  await follower.respond();
  assert.deepEqual(follower.sizes, { requests: [100], responses: [100] });
  assert.deepEqual(watermarks(), Array(100).fill(1));
  assert.ok(mock.callCount() < 10, `${mock.callCount()} readings`);
});

test('a failed, diverged or slow partition does not delay the others in its request', async (t) => {
  const { follower, append, watermarks } = await startLink(t, 4);
  await append();
  await follower.respond([{ errorCode: 'STORAGE_FAILED' }, { diverged: true }, {}]);
  assert.deepEqual(watermarks(), [0, 0, 1, 0]);
});

test('a group leaves before a disk read starts', async (t) => {
  const { follower, replicas, append } = await startLink(t, 3);
  const log = (replicas[2] as Replica).openLog();
  const read = log.read.bind(log);
  const disk = Promise.withResolvers<void>();
  log.readRecent = () => undefined;
  log.read = (request) => disk.promise.then(() => read(request));
  await append();
  disk.resolve();
  assert.deepEqual(follower.sizes.requests, [2]);
});

for (const { name, partitions, bytesOf, requests, responses } of [
  {
    name: 'a group is limited in partitions',
    partitions: 300,
    bytesOf: () => 10,
    requests: [256, 44],
    responses: [256, 44],
  },
  { name: 'a group is limited in bytes', partitions: 10, bytesOf: () => 10_000, requests: [7, 3], responses: [10] },
  {
    name: 'a large batch travels alone',
    partitions: 3,
    bytesOf: (at: number) => (at === 2 ? 20_000 : 10),
    requests: [2, 1],
    responses: [3],
  },
]) {
  test(name, async (t) => {
    const { follower, append } = await startLink(t, partitions);
    await append(bytesOf);
    await follower.respond();
    assert.deepEqual(follower.sizes, { requests, responses });
  });
}

test("a request's memory is reused only after its last partition has released it", async (t) => {
  const { follower, append } = await startLink(t, 3);
  await append(() => 15_000);
  await follower.respond([{}, {}]);
  assert.equal(follower.buffers.idleBytes, 0);
  await follower.respond();
  assert.ok(follower.buffers.idleBytes > 0);
});

test('a high watermark travels without batches only once its partition is idle', async (t) => {
  const { follower, append, pass } = await startLink(t, 3);
  for (let round = 0; round < 10; round++) {
    await append();
    await follower.respond();
    await pass(200);
  }
  assert.equal(follower.sizes.requests.length, 10);
  await pass(300);
  assert.equal(follower.sizes.requests.length, 11);
  assert.deepEqual(
    follower.waiting.map(({ message }) => message.highWatermark),
    [10, 10, 10],
  );
});

test('records that were sent in a group spoil the epoch if the leader rolls them back (P5)', async (t) => {
  const { replicas, append } = await startLink(t, 2);
  await append();
  for (const replica of replicas) {
    replica.onRolledBack(0, new DomainError('DISK_FULL', 'the disk is full'));
    assert.ok(replica.isSpoilt);
  }
});
