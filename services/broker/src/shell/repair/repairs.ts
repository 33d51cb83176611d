/**
 * Repairs corrupt frames at an operator's request. The leader has each replica verify a part of its log, and each replica
 * replaces its own corrupt frames with the first intact copy: its own memory, another replica's log or the backup.
 *
 * Records are given up only if the request allows it, no copy was found, and every source was read or declared gone. The
 * corrupt bytes are always kept.
 */
import type { MessageInitShape } from '@bufbuild/protobuf';
import { PartitionManagementService } from '@fleetmq/gen/broker/partition';
import { type CorruptRangeSchema, RepairOutcome } from '@fleetmq/gen/client/consumer';
import { DamagedRangeError, type OffsetRange } from '@fleetmq/log';
import {
  type BrokerId,
  type Clock,
  concatBytes,
  DomainError,
  isDomainError,
  type Logger,
  type Offset,
  Semaphore,
  type TopicId,
  toOffset,
} from '@fleetmq/shared';
import type { BrokerCalls } from '../cluster/broker-calls.ts';
import { folderOf, keptFolder, type LogId } from '../partitions/log-folders.ts';
import type { Partitions } from '../partitions/partitions.ts';
import type { Replica } from '../partitions/replica.ts';
import type { Archive } from '../store/archive.ts';
import { readBackupCopy } from './backup-copy.ts';
import { backupSource, type Copy, copyBytesMax, firstPiece, noFrames, type Piece, type Source } from './copies.ts';
import { verifyLog } from './verify-log.ts';

export interface RepairsOptions {
  readonly localId: number;
  readonly partitions: Partitions;
  readonly brokers: BrokerCalls;
  /** Returns undefined if backup is off. */
  readonly archive: () => Archive | undefined;
  /** Returns why the backup is held, in which case its store may not be the right one. */
  readonly backupHold: () => string | undefined;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly stopping: AbortSignal;
}

/** One step of a repair. See `RepairReplicaRequest`. */
export interface RepairStep {
  readonly fromOffset: bigint;
  readonly toOffset: bigint;
  readonly dryRun: boolean;
  readonly unsafeLoseRecords: boolean;
  readonly goneSources: string[];
  readonly repairId: string;
}

type CorruptRange = MessageInitShape<typeof CorruptRangeSchema>;

/** See `RepairPartitionResponse`. */
export interface RepairReport {
  readonly ranges: CorruptRange[];
  readonly warnings: string[];
  readonly nextOffset: bigint;
}

/** The latest repair of a replica. Its steps run one at a time. */
interface Attempts {
  readonly steps: Semaphore;
  repairId: string;
  /** The ranges that it has changed. */
  done: CorruptRange[];
}

const readBytes = 1024 * 1024;
const readTimeoutMs = 5_000;
/** A follower that takes longer continues on its own. */
const followerTimeoutMs = 20_000;

export class Repairs {
  readonly #options: RepairsOptions;
  /** Finding corruption moves the leadership, so a step is often retried, and must still report what it has given up. */
  readonly #attempts = new WeakMap<Replica, Attempts>();

  constructor(options: RepairsOptions) {
    this.#options = options;
  }

  /** Runs one step on every replica of a partition that this broker leads. */
  async repairPartition(leader: Replica, step: Omit<RepairStep, 'toOffset'>): Promise<RepairReport> {
    const { topicId, partition } = leader;
    const { fromOffset, dryRun, unsafeLoseRecords, goneSources, repairId } = step;
    const report = await this.repairReplica(leader, { ...step, toOffset: 0n });
    const end = report.nextOffset || BigInt(Number.MAX_SAFE_INTEGER);
    const request = { topicId, partition, fromOffset, toOffset: end, dryRun, unsafeLoseRecords, goneSources, repairId };
    const { repairReplica } = PartitionManagementService.method;
    const followers = this.#peersOf(leader).map((brokerId) =>
      orWarn(report.warnings, `broker ${brokerId} was not checked to the end`, () =>
        this.#inService(brokerId).call(brokerId, repairReplica, request, followerTimeoutMs),
      ),
    );
    for (const found of await Promise.all(followers)) {
      report.ranges.push(...(found?.ranges ?? []));
      report.warnings.push(...(found?.warnings ?? []));
    }
    const ranges = report.ranges.map((range) => withTrueOutcome(range, report.ranges));
    return { ...report, ranges, warnings: [...new Set(report.warnings)] };
  }

  /** Runs one step on this broker's replica. */
  async repairReplica(id: LogId, step: RepairStep): Promise<RepairReport> {
    const replica = this.#replicaOf(id);
    const attempts = this.#attempts.get(replica) ?? { steps: new Semaphore(1), repairId: '', done: [] };
    this.#attempts.set(replica, attempts);
    return attempts.steps.run(() => {
      if (step.repairId === '' || step.repairId !== attempts.repairId) attempts.done = [];
      attempts.repairId = step.repairId;
      return this.#runStep(replica, step, attempts.done);
    });
  }

  async #runStep(replica: Replica, step: RepairStep, done: CorruptRange[]): Promise<RepairReport> {
    const log = replica.openLog();
    const [from, to] = [toOffset(step.fromOffset), toOffset(step.toOffset)];
    const next = await verifyLog(log, from, to);
    const end = to || next || Number.POSITIVE_INFINITY;
    const ranges = done.filter(({ startOffset = 0n }) => startOffset >= from && startOffset < end);
    const report: RepairReport = { ranges, warnings: [], nextOffset: BigInt(next) };
    const sources = this.#sourcesOf(replica);
    for (const { startOffset: first, endOffset } of log.damaged) {
      if (first < from || first >= end) continue;
      for (let startOffset = first; startOffset < endOffset;) {
        const isThinned = replica.isThinned || replica.config.isErasable === true;
        const piece = await firstPiece(log, { startOffset, endOffset }, sources, isThinned);
        const range = await this.#repair(replica, piece, step);
        if (range.keptPath !== undefined) done.push(range);
        ranges.push(range);
        report.warnings.push(...piece.warnings);
        startOffset = piece.endOffset;
      }
    }
    return report;
  }

  /** Verifies one step of this broker's replica, unless it is already known to be corrupt. */
  async verify(id: LogId, from: number): Promise<{ readonly corrupt: boolean; readonly nextOffset: bigint }> {
    const replica = this.#replicaOf(id);
    const isCorrupt = (): boolean => (replica.failure ?? replica.damage) !== undefined;
    const next = isCorrupt() ? 0 : await verifyLog(replica.openLog(), from, 0);
    return { corrupt: isCorrupt(), nextOffset: BigInt(next) };
  }

  /** See `ReadReplicaResponse`. A log that has failed can still be read. */
  async read(id: LogId, offset: number): Promise<{ readonly batches: Uint8Array; readonly nextOffset: bigint }> {
    const replica = this.#replicaOf(id);
    const log = replica.log ?? replica.openLog();
    const upTo = log.durableEndOffset;
    if (offset < log.startOffset || offset >= upTo)
      return { batches: noFrames, nextOffset: BigInt(Math.max(offset, log.startOffset)) };
    try {
      const { bytes, nextOffset } = await log.read({ from: offset as Offset, upTo, maxBytes: readBytes });
      return { batches: bytes, nextOffset: BigInt(nextOffset) };
    } catch (error) {
      if (!(error instanceof DamagedRangeError)) throw error;
      return { batches: noFrames, nextOffset: BigInt(error.resumeOffset) };
    }
  }

  async #repair(replica: Replica, piece: Piece, step: RepairStep): Promise<CorruptRange> {
    const { localId: brokerId, clock, logger } = this.#options;
    const { startOffset, endOffset, copy } = piece;
    const log = replica.openLog();
    const isIntact = copy?.isGivenUp === false;
    const source = isIntact ? copy.source : '';
    const first = BigInt(Math.max(startOffset, log.startOffset));
    const found = { brokerId, startOffset: first, endOffset: BigInt(endOffset), source };
    const unreadableSources = piece.unreadable.filter((name) => !step.goneSources.includes(name));
    if (unreadableSources.length > 0) return { ...found, unreadableSources, outcome: RepairOutcome.SOURCE_DOWN };
    if (!isIntact && (step.dryRun || !step.unsafeLoseRecords)) return { ...found, outcome: RepairOutcome.NO_COPY };
    if (step.dryRun) return { ...found, outcome: RepairOutcome.REPAIRABLE };
    const nowMs = Math.floor(clock.wallMs());
    const keep = { folder: keptFolder, name: `${folderOf(replica)}.${startOffset}-${endOffset - 1}.${nowMs}.corrupt` };
    const keptPath = await log.repair({ startOffset, endOffset, frames: copy?.frames, keep, nowMs });
    const fields = { partition: replica.name, startOffset, endOffset, keptPath };
    if (isIntact) logger.info({ ...fields, source }, 'repaired corrupt records');
    else logger.warn(fields, 'gave up corrupt records at the request of an operator');
    return { ...found, keptPath, outcome: isIntact ? RepairOutcome.REPAIRED : RepairOutcome.GIVEN_UP };
  }

  #sourcesOf(replica: Replica): Source[] {
    const { localId, archive, backupHold, stopping } = this.#options;
    const replicas = [localId as BrokerId, ...this.#peersOf(replica)].map(
      (brokerId): Source => ({
        name: `broker ${brokerId}`,
        read: (wanted) => this.#readCopy(brokerId, replica, wanted),
      }),
    );
    const read = async (wanted: OffsetRange): Promise<Copy> => {
      const backup = archive();
      if (backup === undefined) return { frames: noFrames };
      const copy = await readBackupCopy(backup, replica, wanted, stopping);
      return { ...copy, problem: copy.problem ?? backupHold() };
    };
    return [...replicas, { name: backupSource, read }];
  }

  async #readCopy(brokerId: BrokerId, replica: Replica, range: OffsetRange): Promise<Copy> {
    const { topicId, partition } = replica;
    const { readReplica } = PartitionManagementService.method;
    const pieces: Uint8Array[] = [];
    for (let offset = BigInt(range.startOffset), bytes = 0; offset < range.endOffset && bytes < copyBytesMax;) {
      const { batches, nextOffset } = await (brokerId === this.#options.localId
        ? this.read(replica, Number(offset))
        : this.#inService(brokerId).call(brokerId, readReplica, { topicId, partition, offset }, readTimeoutMs));
      if (batches.length === 0 && bytes === 0) return { frames: noFrames, resumeOffset: Number(nextOffset) };
      if (batches.length === 0) break;
      pieces.push(batches);
      bytes += batches.length;
      offset = nextOffset;
    }
    return { frames: concatBytes(pieces) };
  }

  #peersOf({ topicId, partition }: LogId): BrokerId[] {
    const { brokers, localId } = this.#options;
    return (brokers.image.partition(topicId as TopicId, partition)?.replicas ?? []).filter((id) => id !== localId);
  }

  /** Throws NOT_AVAILABLE for a fenced broker, whose calls would only time out. */
  #inService(brokerId: BrokerId): BrokerCalls {
    const { brokers } = this.#options;
    if (brokers.image.broker(brokerId)?.state === 'fenced') throw new DomainError('NOT_AVAILABLE', 'it is fenced');
    return brokers;
  }

  #replicaOf({ topicId, partition }: LogId): Replica {
    const replica = this.#options.partitions.find(topicId, partition);
    if (replica !== undefined) return replica;
    throw new DomainError('NOT_AVAILABLE', `this broker has no replica of partition ${partition} of topic ${topicId}`);
  }
}

/** A replica of a compacted topic cannot tell that the frames which it took stand for records that their source gave up. */
function withTrueOutcome(range: CorruptRange, all: readonly CorruptRange[]): CorruptRange {
  const isLost = all.some(
    ({ outcome, brokerId, startOffset, endOffset }) =>
      outcome === RepairOutcome.GIVEN_UP &&
      range.source === `broker ${brokerId}` &&
      range.startOffset === startOffset &&
      range.endOffset === endOffset,
  );
  return isLost ? { ...range, outcome: RepairOutcome.GIVEN_UP, source: '' } : range;
}

/** Adds a failure of `run` to `warnings`, and returns undefined then. */
async function orWarn<Result>(
  warnings: string[],
  what: string,
  run: () => Promise<Result>,
): Promise<Result | undefined> {
  try {
    return await run();
  } catch (error) {
    if (!isDomainError(error)) throw error;
    warnings.push(`${what}: ${error.message}`);
    return undefined;
  }
}
