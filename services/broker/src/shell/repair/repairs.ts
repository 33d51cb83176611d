/**
 * Repairs corrupt frames at an operator's request. The leader has each replica verify a part of its log, and each replica
 * replaces its own corrupt frames with the first intact copy: its own memory, another replica's log or the backup.
 *
 * Records are given up only if the request allows it and no copy was found. The corrupt bytes are always kept.
 */
import type { MessageInitShape } from '@bufbuild/protobuf';
import { PartitionManagementService } from '@fleetmq/gen/broker/partition';
import { type CorruptRangeSchema, RepairOutcome } from '@fleetmq/gen/client/consumer';
import type { PartitionLog } from '@fleetmq/log';
import type { OffsetRange } from '@fleetmq/log/internal';
import {
  type BrokerId,
  type Clock,
  concatBytes,
  DomainError,
  isDomainError,
  type Logger,
  type Offset,
  type TopicId,
  toOffset,
} from '@fleetmq/shared';
import type { BrokerCalls } from '../cluster/broker-calls.ts';
import { folderOf, keptFolder, type LogId } from '../partitions/log-folders.ts';
import type { Partitions } from '../partitions/partitions.ts';
import type { Replica } from '../partitions/replica.ts';
import type { Archive } from '../store/archive.ts';
import { readBackupCopy } from './backup-copy.ts';
import { verifyLog } from './verify-log.ts';

export interface RepairsOptions {
  readonly localId: number;
  readonly partitions: Partitions;
  readonly brokers: BrokerCalls;
  /** Returns undefined if backup is off. */
  readonly archive: () => Archive | undefined;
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
}

type CorruptRange = MessageInitShape<typeof CorruptRangeSchema>;

/** See `RepairPartitionResponse`. */
export interface RepairReport {
  readonly ranges: CorruptRange[];
  readonly warnings: string[];
  readonly nextOffset: bigint;
}

const readBytes = 1024 * 1024;
const readTimeoutMs = 5_000;
/** A follower that takes longer continues on its own. */
const followerTimeoutMs = 20_000;

export class Repairs {
  readonly #options: RepairsOptions;

  constructor(options: RepairsOptions) {
    this.#options = options;
  }

  /** Runs one step on every replica of a partition that this broker leads. */
  async repairPartition(leader: Replica, step: Omit<RepairStep, 'toOffset'>): Promise<RepairReport> {
    const { topicId, partition } = leader;
    const { fromOffset, dryRun, unsafeLoseRecords } = step;
    const report = await this.repairReplica(leader, { ...step, toOffset: 0n });
    const end = report.nextOffset || BigInt(Number.MAX_SAFE_INTEGER);
    const request = { topicId, partition, fromOffset, toOffset: end, dryRun, unsafeLoseRecords };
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
    return { ...report, warnings: [...new Set(report.warnings)] };
  }

  /** Runs one step on this broker's replica. */
  async repairReplica(id: LogId, step: RepairStep): Promise<RepairReport> {
    const replica = this.#replicaOf(id);
    const log = replica.openLog();
    const [from, to] = [toOffset(step.fromOffset), toOffset(step.toOffset)];
    const next = await verifyLog(log, from, to);
    const end = to || next || Number.POSITIVE_INFINITY;
    const report: RepairReport = { ranges: [], warnings: [], nextOffset: BigInt(next) };
    for (const range of log.damaged.filter(({ startOffset }) => startOffset >= from && startOffset < end))
      report.ranges.push(await this.#repair(replica, range, step, report.warnings));
    return report;
  }

  /** Verifies one step of this broker's replica, unless it is already known to be corrupt. */
  async verify(id: LogId, from: number): Promise<{ readonly corrupt: boolean; readonly nextOffset: bigint }> {
    const replica = this.#replicaOf(id);
    const isCorrupt = (): boolean => (replica.failure ?? replica.damage) !== undefined;
    const next = isCorrupt() ? 0 : await verifyLog(replica.openLog(), from, 0);
    return { corrupt: isCorrupt(), nextOffset: BigInt(next) };
  }

  /** Returns verified frames from `offset` on. A log that has failed can still be read. */
  async read(id: LogId, offset: number): Promise<{ readonly batches: Uint8Array; readonly nextOffset: bigint }> {
    const replica = this.#replicaOf(id);
    const log = replica.log ?? replica.openLog();
    const { bytes, nextOffset } = await log.read({
      from: offset as Offset,
      upTo: log.durableEndOffset,
      maxBytes: readBytes,
    });
    return { batches: bytes, nextOffset: BigInt(nextOffset) };
  }

  async #repair(replica: Replica, range: OffsetRange, step: RepairStep, warnings: string[]): Promise<CorruptRange> {
    const { localId: brokerId, clock, logger } = this.#options;
    const { startOffset, endOffset } = range;
    const log = replica.openLog();
    const { source = '', frames } = (await this.#findCopy(replica, log, range, warnings)) ?? {};
    const found = { brokerId, startOffset: BigInt(startOffset), endOffset: BigInt(endOffset), source };
    if (frames === undefined && (step.dryRun || !step.unsafeLoseRecords))
      return { ...found, outcome: RepairOutcome.NO_COPY };
    if (step.dryRun) return { ...found, outcome: RepairOutcome.REPAIRABLE };
    const nowMs = Math.floor(clock.wallMs());
    const keep = { folder: keptFolder, name: `${folderOf(replica)}.${startOffset}-${endOffset - 1}.${nowMs}.corrupt` };
    const keptPath = await log.repair({ startOffset, endOffset, frames, keep, nowMs });
    const fields = { partition: replica.name, startOffset, endOffset, keptPath };
    if (frames === undefined) logger.warn(fields, 'gave up corrupt records at the request of an operator');
    else logger.info({ ...fields, source }, 'repaired corrupt records');
    return { ...found, keptPath, outcome: frames === undefined ? RepairOutcome.GIVEN_UP : RepairOutcome.REPAIRED };
  }

  async #findCopy(replica: Replica, log: PartitionLog, range: OffsetRange, warnings: string[]) {
    const { localId, archive, stopping } = this.#options;
    const sources = new Map<string, () => Promise<Uint8Array | undefined>>();
    // The log may have only the end of a range whose start has been deleted.
    const wanted = { ...range, startOffset: Math.max(range.startOffset, log.startOffset) };
    for (const brokerId of [localId as BrokerId, ...this.#peersOf(replica)])
      sources.set(`broker ${brokerId}`, () => this.#readCopy(brokerId, replica, wanted));
    sources.set('backup', async () => {
      const backup = archive();
      return backup && readBackupCopy(backup, replica, wanted, stopping);
    });
    const failures: string[] = [];
    for (const [source, read] of sources) {
      const copy = await orWarn(failures, `${source} may have a copy, but could not be read`, read);
      const frames = copy && log.replacementFrom(range, copy);
      if (frames !== undefined) return { source, frames };
    }
    warnings.push(...failures);
    return undefined;
  }

  /** Returns undefined if the replica does not have these offsets intact. */
  async #readCopy(brokerId: BrokerId, replica: Replica, range: OffsetRange): Promise<Uint8Array | undefined> {
    const { topicId, partition } = replica;
    const { readReplica } = PartitionManagementService.method;
    const pieces: Uint8Array[] = [];
    try {
      for (let offset = BigInt(range.startOffset); offset < range.endOffset; ) {
        const { batches, nextOffset } = await (brokerId === this.#options.localId
          ? this.read(replica, Number(offset))
          : this.#inService(brokerId).call(brokerId, readReplica, { topicId, partition, offset }, readTimeoutMs));
        if (nextOffset <= offset) return undefined;
        pieces.push(batches);
        offset = nextOffset;
      }
    } catch (error) {
      if (isDomainError(error) && (error.code === 'CORRUPT_LOG' || error.code === 'OFFSET_OUT_OF_RANGE'))
        return undefined;
      throw error;
    }
    return concatBytes(pieces);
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
