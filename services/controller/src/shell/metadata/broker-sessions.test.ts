import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type LogIndex, silentLogger } from '@fleetmq/shared';
import type { MetadataCommand } from '../../domain/commands.ts';
import { Machine, topicId, topicOn } from '../../testing/machine.ts';
import { BrokerSessions, type BrokerSessionsOptions } from './broker-sessions.ts';

/** The clock is frozen unless `rest` overrides it. */
function sessionsOf(
  machine: Machine,
  propose: (command: MetadataCommand) => Promise<unknown>,
  rest: object = {},
): BrokerSessions {
  const nobody = { cancel: () => undefined };
  return new BrokerSessions({
    view: () => machine.image,
    leader: { plan: async (_: unknown, plan: (image: unknown) => unknown) => plan(machine.image) },
    leadership: { addListener: () => undefined, isReady: true },
    proposals: { propose },
    clock: { monotonicMs: () => 0, wallMs: () => 0 },
    timers: { after: () => nobody, every: () => nobody },
    logger: silentLogger,
    sessionTimeoutMs: 3_000,
    heartbeatMs: 500,
    onMoving: () => undefined,
    handOver: async () => true,
    ...rest,
  } as unknown as BrokerSessionsOptions);
}

test('P25: the partitions on a failed disk get new leaders together, not one at a time', async () => {
  const partitions = 300;
  const machine = Machine.at(3, 1, 2);
  for (let number = 2; number <= partitions; number++) machine.do(topicOn([1, 2], number));
  // Everything proposed before the controllers' next disk write is committed in one batch.
  let waiting: (() => void)[] = [];
  let commits = 0;
  const commit = (): void => {
    commits++;
    const ready = waiting;
    waiting = [];
    for (const apply of ready) apply();
  };
  const propose = (command: MetadataCommand): Promise<unknown> =>
    new Promise((resolve) => {
      if (waiting.length === 0) setImmediate(commit);
      waiting.push(() => resolve(machine.do(command)));
    });
  using sessions = sessionsOf(machine, propose);
  const failedPartitions = Array.from({ length: partitions }, (_, at) => {
    return { topicId: topicId(at + 1), partition: 0 as never, reason: 'EIO', needsNewEpoch: false };
  });
  const beat = { ...machine.life(1), metadataVersion: machine.index, wantShutDown: false };
  await sessions.heartbeat({ ...beat, failedPartitions, logEnds: [], moving: [] }, new AbortController().signal);
  const leaders = failedPartitions.map(({ topicId }) => machine.image.partition(topicId, 0)?.leaderId);
  assert.ok(leaders.every((leaderId) => leaderId === 2));
  assert.ok(commits <= 10, `${commits} commits, one after the other`);
});

test("after a total power loss, a heartbeat's cost depends on its size, not on the number of leaderless partitions", async () => {
  const partitions = 300;
  const machine = Machine.at(3, 1, 2, 3);
  for (let number = 2; number <= partitions; number++) machine.do(topicOn([1, 2, 3], number));
  const set = new Map([['min.insync.replicas', '3']]);
  machine.do({ kind: 'alter-config', topicId: undefined, set, remove: [] });
  for (const broker of [1, 2, 3]) machine.register(broker);
  for (const broker of [1, 2, 3]) machine.unfence(broker);
  using sessions = sessionsOf(machine, async (command) => machine.do(command));
  const { signal } = new AbortController();
  const tell = (broker: number, from: number, to: number): Promise<unknown> => {
    const logEnds = Array.from({ length: to - from + 1 }, (_, at) => {
      return { topicId: topicId(from + at), partition: 0 as never, lastEpoch: 1 as never, endOffset: broker as never };
    });
    const beat = { ...machine.life(broker), metadataVersion: machine.index, wantShutDown: false };
    return sessions.heartbeat({ ...beat, failedPartitions: [], logEnds, moving: [] }, signal);
  };
  await tell(1, 1, partitions);
  await tell(2, 1, partitions);

  let looks = 0;
  const partition = machine.image.partition.bind(machine.image);
  machine.image.partition = (...which) => {
    looks++;
    return partition(...which);
  };
  await tell(3, 7, 7);
  assert.equal(partition(topicId(7), 0)?.leaderId, 3);
  assert.equal(partition(topicId(8), 0)?.leaderId, 0);
  assert.ok(looks < 20, `it has looked at ${looks} partitions`);
});

/** Three brokers in service, with a clock that the test advances. */
class Cluster implements Disposable {
  readonly machine = Machine.at(3, 1, 2, 3);
  readonly fenced: number[] = [];
  handedOver = 0;
  readonly #sessions: BrokerSessions;
  #nowMs = 0;
  #look = (): void => undefined;
  #pausedMs = 0;
  #tell = (_: { readonly isLeader: boolean }): void => undefined;

  constructor(takesOver: boolean) {
    const propose = async (command: MetadataCommand): Promise<void> => {
      if (command.kind === 'fence-broker') this.fenced.push(command.brokerId);
      this.machine.do(command);
    };
    this.#sessions = sessionsOf(this.machine, propose, {
      clock: {
        monotonicMs: () => this.#nowMs,
        runningMs: () => this.#nowMs - this.#pausedMs,
        wallMs: () => this.#nowMs,
      },
      timers: {
        every: (_: number, callback: () => void) => {
          this.#look = callback;
          return { cancel: () => undefined };
        },
      },
      leadership: {
        isReady: true,
        addListener: (listener: (state: { readonly isLeader: boolean }) => void) => {
          this.#tell = listener;
        },
      },
      handOver: async () => {
        this.handedOver++;
        return takesOver;
      },
    });
    this.elect();
  }

  /** Makes this controller the leader again. */
  elect(): void {
    this.#tell({ isLeader: false });
    this.#tell({ isLeader: true });
  }

  [Symbol.dispose](): void {
    this.#sessions[Symbol.dispose]();
  }

  /** Registers a new process as this broker. `clean` means that the previous one shut down cleanly. */
  async register(broker: number, clean: boolean): Promise<void> {
    const { signal } = new AbortController();
    await this.#sessions.register(this.machine.registration(broker, { clean }), signal);
  }

  /** Blocks the event loop. Its timers then run before it reads any socket. */
  stall(forMs: number): void {
    this.#nowMs += forMs;
    this.#pausedMs += forMs;
    this.#look();
  }

  /** Advances time while `brokers` and `behind` send heartbeats. Those in `behind` have no metadata yet. */
  async pass(untilMs: number, brokers: readonly number[], behind: readonly number[] = []): Promise<void> {
    const { signal } = new AbortController();
    const beat = { wantShutDown: false, failedPartitions: [], logEnds: [], moving: [] };
    while (this.#nowMs < untilMs) {
      this.#nowMs += 300;
      for (const broker of [...brokers, ...behind]) {
        const metadataVersion = behind.includes(broker) ? (0 as LogIndex) : this.machine.index;
        await this.#sessions.heartbeat({ ...this.machine.life(broker), ...beat, metadataVersion }, signal);
      }
      this.#look();
      await new Promise(setImmediate);
    }
  }
}

for (const takesOver of [true, false]) {
  const what = takesOver ? 'transfers leadership' : 'fences them if no other controller can lead';
  test(`P25: a leader that loses contact with all brokers ${what}`, async () => {
    using cluster = new Cluster(takesOver);
    await cluster.pass(3_000, [1, 2, 3]);
    // A single silent broker is fenced.
    await cluster.pass(9_000, [1, 2]);
    assert.deepEqual([cluster.fenced, cluster.handedOver], [[3], 0]);
    await cluster.pass(15_000, []);
    assert.deepEqual([cluster.fenced, cluster.handedOver], [takesOver ? [3] : [3, 1, 2], 1]);
  });
}

test('P25: a leader whose leadership transfer failed retries it the next time it is isolated', async () => {
  using cluster = new Cluster(false);
  await cluster.pass(3_000, [1, 2, 3]);
  await cluster.pass(9_000, []);
  assert.deepEqual([cluster.fenced, cluster.handedOver], [[1, 2, 3], 1]);
  await cluster.pass(12_000, [1, 2, 3]);
  await cluster.pass(18_000, []);
  assert.equal(cluster.handedOver, 2);
});

test('P25: a leader that gets heartbeats from a starting broker is not isolated, and fences the others on time', async () => {
  using cluster = new Cluster(true);
  await cluster.pass(3_000, [1, 2, 3]);
  await cluster.pass(9_000, [1, 2]);
  await cluster.pass(13_000, [], [3]);
  assert.deepEqual([cluster.fenced, cluster.handedOver], [[3, 1, 2], 0]);
});

test('P25: a leader that no broker has ever reached transfers leadership, and fences them only if it is soon re-elected', async () => {
  using cluster = new Cluster(true);
  await cluster.pass(6_000, []);
  assert.deepEqual([cluster.fenced, cluster.handedOver], [[], 1]);
  cluster.elect();
  await cluster.pass(10_000, []);
  assert.deepEqual([cluster.fenced, cluster.handedOver], [[1, 2, 3], 1]);
});

test('P25: a leader that is isolated again much later transfers leadership again', async () => {
  using cluster = new Cluster(true);
  await cluster.pass(40_000, []);
  cluster.elect();
  await cluster.pass(46_000, []);
  assert.deepEqual([cluster.fenced, cluster.handedOver], [[], 2]);
});

test("a stall of the leader's own event loop does not count as a broker's silence", async () => {
  using cluster = new Cluster(false);
  await cluster.pass(1_800, [1, 2]);
  cluster.stall(1_400);
  assert.deepEqual(cluster.fenced, []);
  await cluster.pass(4_400, [1, 2]);
  assert.deepEqual(cluster.fenced, [3]);
});

test('P14: a process with a copy of the data directory cannot replace a live broker', async () => {
  using cluster = new Cluster(true);
  await cluster.pass(3_000, [1, 2, 3]);
  const before = cluster.machine.life(1);
  await assert.rejects(cluster.register(1, false), { code: 'NOT_AVAILABLE', message: /^broker 1 is already running/ });
  assert.deepEqual(cluster.machine.life(1), before);
  // A broker can register at once after a clean shutdown. After a kill, it must first miss its heartbeats.
  await cluster.register(1, true);
  await cluster.pass(3_300, [1, 2, 3]);
  await cluster.pass(4_800, [2, 3]);
  await cluster.register(1, false);
  assert.deepEqual(cluster.fenced, []);
});

test('a failure that is reported in one part of a long list is known until a whole list omits it', async () => {
  const machine = Machine.at(3, 1, 2);
  for (const number of [2, 3]) machine.do(topicOn([1, 2], number));
  using sessions = sessionsOf(machine, async () => undefined);
  const report = async (topics: number[], hasMoreFailures?: true): Promise<number[]> => {
    const replicaOf = (topic: number) => ({ topicId: topicId(topic), partition: 0, reason: '', needsNewEpoch: false });
    const beat = { ...machine.life(2), metadataVersion: machine.index, wantShutDown: false, logEnds: [], moving: [] };
    const failures = { failedPartitions: topics.map(replicaOf), hasMoreFailures };
    await sessions.heartbeat({ ...beat, ...failures }, new AbortController().signal);
    const failed = [1, 2, 3].filter((topic) => sessions.hasFailed(beat.brokerId, replicaOf(topic)));
    assert.equal(sessions.failedReplicas().length, failed.length);
    return failed;
  };
  assert.deepEqual(await report([1, 2], true), [1, 2]);
  assert.deepEqual(await report([3]), [1, 2, 3]);
  assert.deepEqual(await report([2], true), [1, 2, 3]);
  assert.deepEqual(await report([3]), [2, 3]);
  assert.deepEqual(await report([]), []);
});
