/**
 * Carries out a plan in batches, each of which is an ordinary reassignment. A batch starts only while no other reassignment
 * runs, because each has a throttle of its own, and only with the moves that are still valid. Nothing else is stored, so an
 * interrupted rebalance resumes by planning again.
 */
import type { Admin, ReassignmentList } from '@fleetmq/client';
import { formatDuration } from '@fleetmq/client/formats';
import { ErrorCode } from '@fleetmq/gen/common/errors';
import { chunksOf, formatTopicPartition, isDomainError } from '@fleetmq/shared';
import { Cancelled, Unhealthy } from '../failure.ts';
import type { Progress } from '../output/progress.ts';
import { countOf, formatBytes, listOf } from '../output/words.ts';
import { pause } from '../session.ts';
import type { Terminal } from '../terminal.ts';
import { readLayout } from './layout.ts';
import { activeIdsOf, addedBy, equalIds, type Layout, type Move, type Partition } from './plan.ts';
import { StallDetector } from './stall.ts';

export interface ExecutorOptions {
  readonly terminal: Terminal;
  readonly admin: Admin;
  readonly progress: Progress;
  readonly batchSize: number;
  /** Bytes per second from each broker, or 0 for no limit. */
  readonly throttle: number;
  readonly stallTimeout: number;
}

export interface Outcome {
  readonly after: Layout;
  /** The partitions whose move or election had become impossible. Those of deleted topics do not count. */
  readonly failed: readonly Partition[];
}

const pollMs = 200;
/** The batch size for changes that copy no data. */
const leadersPerCall = 1_000;
const attemptsMax = 5;
/** The cluster changed after a batch was checked, or the response to its start was lost. */
const raceCodes: ReadonlySet<string> = new Set([
  'TOPIC_NOT_FOUND',
  'PARTITION_NOT_FOUND',
  'BROKER_NOT_FOUND',
  'INVALID_REQUEST',
  'REASSIGNMENT_IN_PROGRESS',
]);

export class Executor {
  readonly #options: ExecutorOptions;
  readonly #failed = new Map<string, Partition>();
  #runningId: string | undefined;
  #done = 0;
  #total = 0;

  constructor(options: ExecutorOptions) {
    this.#options = options;
  }

  /** @throws Cancelled on Ctrl-C or if a batch is cancelled, and Unhealthy if one stalls. */
  async run(moves: readonly Move[]): Promise<Outcome> {
    const { terminal, admin, batchSize } = this.#options;
    const { copying = [], reordering = [] } = Object.groupBy(moves, (move) =>
      addedBy(move).length > 0 ? 'copying' : 'reordering',
    );
    this.#total = moves.length;
    try {
      for (const batch of [
        ...chunksOf(alternateLeaders(copying), batchSize),
        ...chunksOf(reordering, leadersPerCall),
      ]) {
        await this.#runBatch(batch);
        this.#done += batch.length;
      }
      await this.#untilIdle();
      await this.#electLeaders();
      return { after: await readLayout(terminal, admin), failed: [...this.#failed.values()] };
    } catch (error) {
      if (!terminal.interrupted.aborted) throw error;
      const id = this.#runningId;
      const resume = 'fleetmq cluster rebalance to resume';
      if (id === undefined) throw new Cancelled('interrupted before the cluster was balanced', resume);
      throw new Cancelled(
        `interrupted: reassignment ${id} continues, but no other will start`,
        `${resume}, or fleetmq partition cancel ${id}`,
      );
    }
  }

  async #runBatch(batch: readonly Move[]): Promise<void> {
    const id = await this.#start(batch);
    if (id === '') return;
    this.#runningId = id;
    this.#options.progress.say(
      `reassignment ${id}: partitions ${this.#done + 1} to ${this.#done + batch.length} of ${this.#total}`,
    );
    const { progress } = await this.#untilIdle(id);
    if (progress.find(({ reassignmentId }) => reassignmentId === id)?.cancelledPartitions === 0) return;
    // The partitions of a deleted topic also count as cancelled.
    const failedBefore = this.#failed.size;
    if ((await this.#stillToDo(batch)).length === 0 && this.#failed.size === failedBefore) return;
    throw new Cancelled(
      `reassignment ${id} was cancelled, so the rebalance has stopped`,
      'fleetmq cluster rebalance to resume',
    );
  }

  /** Returns the reassignment's ID, which is empty if nothing is left of the batch. */
  async #start(batch: readonly Move[]): Promise<string> {
    const { terminal, admin, throttle } = this.#options;
    for (let attempt = 1; ; attempt++) {
      await this.#untilIdle();
      const wanted = (await this.#stillToDo(batch)).map(({ topic, partition, target }) => ({
        topic,
        partition,
        replicas: target,
      }));
      if (wanted.length === 0) return '';
      terminal.interrupted.throwIfAborted();
      try {
        return (await admin.reassignments.start(wanted, { bytesPerSecondMax: throttle })).id;
      } catch (error) {
        if (attempt === attemptsMax || !isDomainError(error) || !raceCodes.has(error.code)) throw error;
      }
    }
  }

  /** Returns the moves that are still needed and possible, and records those that have become impossible. */
  async #stillToDo(batch: readonly Move[]): Promise<readonly Move[]> {
    const { terminal, admin } = this.#options;
    const { brokers, partitions } = await readLayout(
      terminal,
      admin,
      batch.map(({ topic }) => topic),
    );
    const active = activeIdsOf(brokers);
    const current = new Map(partitions.map((each) => [keyOf(each), each]));
    return batch.filter((move) => {
      const now = current.get(keyOf(move));
      if (now === undefined || equalIds(now.replicas, move.target) || this.#failed.has(keyOf(move))) return false;
      const isValid =
        !now.skipped && equalIds(now.replicas, move.replicas) && addedBy(move).every((id) => active.has(id));
      if (!isValid) this.#failed.set(keyOf(move), move);
      return isValid;
    });
  }

  /** Waits until no reassignment is running. */
  async #untilIdle(ownId?: string): Promise<ReassignmentList> {
    const { terminal, admin, progress, stallTimeout } = this.#options;
    let detector = new StallDetector(stallTimeout);
    for (;;) {
      const list = await admin.reassignments.list({ signal: terminal.interrupted });
      const running = list.progress.find(({ endTime }) => endTime === undefined);
      const previousId = this.#runningId;
      this.#runningId = running?.reassignmentId;
      if (running === undefined) return list;
      const { reassignmentId: id, donePartitions, totalPartitions, copiedBytes, totalBytes } = running;
      if (id !== previousId) {
        progress.say(`waiting for reassignment ${id}`);
        detector = new StallDetector(stallTimeout);
      }
      const done = this.#done + (id === ownId ? donePartitions : 0);
      const bytes = `${formatBytes(copiedBytes)} of ${formatBytes(totalBytes)} in this batch`;
      progress.update(done, `${done} of ${countOf(this.#total, 'partition')}, ${bytes}`);
      const remaining = { partitions: totalPartitions - donePartitions, bytes: Number(totalBytes - copiedBytes) };
      if (detector.isStalled(remaining, performance.now()))
        throw stalled(list, id, stallTimeout, await readLayout(terminal, admin, []));
      await pause(terminal, pollMs);
      terminal.interrupted.throwIfAborted();
    }
  }

  async #electLeaders(): Promise<void> {
    const { terminal, admin } = this.#options;
    const { brokers, partitions } = await readLayout(terminal, admin);
    const active = activeIdsOf(brokers);
    const due = partitions.filter(
      ({ replicas: [preferred = 0], leaderId, skipped }) => !skipped && leaderId !== preferred && active.has(preferred),
    );
    for (const batch of chunksOf(due, leadersPerCall)) {
      const wanted = batch.map(({ topic, partition }) => ({ topic, partition }));
      const elect = (): ReturnType<Admin['leaders']['elect']> =>
        admin.leaders.elect(wanted, { signal: terminal.interrupted });
      let results = await elect();
      // The controllers hold the same elections periodically, and may have been first.
      if (results.some(({ errorCode }) => errorCode === ErrorCode.STALE_EPOCH)) results = await elect();
      for (const [index, partition] of batch.entries()) {
        const code = results[index]?.errorCode;
        if (code !== ErrorCode.OK && code !== ErrorCode.TOPIC_NOT_FOUND) this.#failed.set(keyOf(partition), partition);
      }
    }
  }
}

function stalled({ reassignments }: ReassignmentList, id: string, timeoutMs: number, { brokers }: Layout): Unhealthy {
  const unavailable = brokers.flatMap(({ id, state }) => (state === 'active' ? [] : `; broker ${id} is ${state}`));
  const names = reassignments.flatMap(({ reassignmentId, topicPartition: at }) =>
    reassignmentId === id && at !== undefined ? formatTopicPartition(at.topic, at.partition) : [],
  );
  return new Unhealthy(
    `reassignment ${id} continues, but has come no closer to moving ${listOf(names)} for ${formatDuration(timeoutMs)}${unavailable.join('')}`,
    `fleetmq cluster health --nodes; if the brokers are healthy, fleetmq partition cancel ${id} and rebalance with a higher --throttle`,
  );
}

/** Leaders send the data and are throttled separately, so a batch should involve as many as possible. */
function alternateLeaders(moves: readonly Move[]): Move[] {
  return [...Map.groupBy(moves, ({ leaderId }) => leaderId).values()]
    .flatMap((group) => group.map((move, index) => ({ move, turn: index / group.length })))
    .sort((a, b) => a.turn - b.turn)
    .map(({ move }) => move);
}

function keyOf({ topicId, partition }: Partition): string {
  return `${topicId}/${partition}`;
}
