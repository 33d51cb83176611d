/** Turns tiered storage on for the main topic, reads its old records, and waits for offloading and expiry after healing. */
import type { Client } from '@fleetmq/client';
import { noRemoteLog } from '@fleetmq/metadata';
import type { LedgerLog } from '../backup/ledger.ts';
import type { BrokerSeat } from '../broker-seat.ts';
import type { Phase } from '../checks/convergence.ts';
import { openClient } from '../clients/open-client.ts';
import { attempt, insist, oneOf } from '../operations.ts';
import type { BackupSeed } from '../seed.ts';
import { clientNumberOf, type FleetWorld, partitionName, topicName } from '../world.ts';
import { writePoints } from './points.ts';
import { OldReader } from './reader.ts';
import { type TieringSeed, tieredConfig } from './seed.ts';
import { bytesFrom, objectsOf, RemoteWatch, type TieringParts } from './watch.ts';

type WorkloadParts = TieringParts & { readonly seats: readonly BrokerSeat[] };

const readEveryMs = 700;
const phaseMs = 40_000;

export class TieringWorkload {
  readonly watch: RemoteWatch;
  readonly #world: FleetWorld;
  readonly #seed: TieringSeed;
  readonly #parts: WorkloadParts;
  readonly #reader: OldReader;
  readonly #admin: Client['admin'];
  #isOver = false;

  constructor(world: FleetWorld, seed: TieringSeed, parts: WorkloadParts) {
    this.watch = new RemoteWatch(world, parts);
    this.#world = world;
    this.#seed = seed;
    this.#parts = parts;
    this.#admin = openClient(world, clientNumberOf('tiering operator'), true).admin;
    this.#reader = new OldReader(world, parts);
  }

  start(): void {
    void this.#run();
  }

  rest(): void {
    this.#isOver = true;
  }

  *settlePhases(healedMs: number): Generator<Phase> {
    const { ledger, store, lost } = this.#parts;
    const logs = this.#logs;
    const phase = (what: string, wants: (log: LedgerLog) => string | undefined): Phase => ({
      name: `${what} within a bounded time`,
      withinMs: this.#world.scheduler.time.nowMs - healedMs + phaseMs,
      begin: () => undefined,
      wants: () => (lost.size > 0 ? undefined : logs.map(wants).find(Boolean)),
    });
    yield phase('old records leave the disks', (log) => this.#localExcess(log));
    let isRead = false;
    void this.#reader.readAll().then(() => {
      isRead = true;
    });
    yield phase('a tiered log can be read', () => (isRead ? undefined : 'not read to the end'));
    // A broker takes a long time to trust a clock that has jumped (P23).
    if (this.#world.counts.get('fault: suspend') + this.#world.counts.get('fault: clock-jump') > 0) return;
    const { nowMs } = ledger;
    yield phase('retention trims a remote log', (log) => this.#totalExcess(log, nowMs));
    const starts = new Map(logs.map((log) => [log, ledger.remoteOf(log)?.startOffset ?? 0]));
    void writePoints(this.#world, this.#admin);
    yield phase(
      'expired objects are deleted',
      (log) => objectsOf(store, log).find(({ endOffset }) => endOffset <= (starts.get(log) ?? 0))?.key,
    );
  }

  async #run(): Promise<void> {
    const world = this.#world;
    const { time } = world.scheduler;
    const random = world.random('tiering');
    await time.pass(this.#seed.enableAfterMs);
    await insist(world, () =>
      this.#admin.topics.configure(topicName, { config: tieredConfig(this.#seed.localRetention) }),
    );
    while (!this.#isOver) {
      await time.pass(2 * readEveryMs * random.next());
      const logs = this.#logs;
      if (logs.length > 0) void attempt(world, 'tiering: reads', () => this.#reader.readSome(oneOf(random, logs)));
    }
  }

  /** Only whole segments leave, and only once the backup has them in chunks. */
  #localExcess(log: LedgerLog): string | undefined {
    const { localRetention } = this.#seed;
    const limit = Math.max(
      (this.#world.seed.backup as BackupSeed).chunkBytes,
      'bytes' in localRetention ? localRetention.bytes : 0,
    );
    for (const { id, life } of this.#parts.seats) {
      const { log: local, state } = life?.node?.partitions.byName(log.topic, log.partition) ?? {};
      const due = state?.leader && local?.segmentAges().findLast(({ endOffset }) => bytesFrom(log, endOffset) > limit);
      const dueOffset = Math.max(due?.endOffset ?? 0, this.#parts.ledger.remoteOf(log)?.endOffset ?? 0);
      if (local !== undefined && local.startOffset < dueOffset)
        return `broker ${id} has ${partitionName(log)} from ${local.startOffset} instead of ${dueOffset}`;
    }
    return undefined;
  }

  /** Returns an object that the total retention had expired by `nowMs`, but that the remote log still has. */
  #totalExcess(log: LedgerLog, nowMs: number): string | undefined {
    const { cleanup, changes, retentionBytes, retentionMs, logSegmentBytes } = this.#world.seed;
    const { startOffset, endOffset } = this.#parts.ledger.remoteOf(log) ?? noRemoteLog;
    // Objects that were never committed may overlap the first one.
    const first = objectsOf(this.#parts.store, log).findLast((each) => each.startOffset <= startOffset);
    if (first === undefined || startOffset === endOffset || changes.includes('cleanup')) return undefined;
    const isTooLarge = cleanup === 'bytes' && bytesFrom(log, first.endOffset) > retentionBytes + logSegmentBytes;
    return isTooLarge || (cleanup === 'age' && nowMs - first.lastAppendMs > retentionMs) ? first.key : undefined;
  }

  get #logs(): LedgerLog[] {
    return [...this.#parts.ledger.logs.values()].filter(({ topic }) => topic === topicName);
  }
}
