/**
 * MigratePartition: asks the controllers to reassign one partition, unless that is already in progress, and streams the
 * progress until it completes. The controllers own the reassignment, so a caller that disconnects does not affect it,
 * and one that asks again at any broker sees the current progress. Byte counts come from the partition's leader, which
 * is the only broker that tracks them.
 */
import { PartitionManagementService } from '@fleetmq/gen/broker/partition';
import { AdminService } from '@fleetmq/gen/controller/admin';
import { apiVersion, endpointOf, type PartitionImage } from '@fleetmq/metadata';
import { authorityOf, type ControllerCalls, type MetadataWatch } from '@fleetmq/metadata/link';
import type { LaneTransport } from '@fleetmq/rpc';
import { type Clock, DomainError, isDomainError, pause, type Timers } from '@fleetmq/shared';
import {
  assertRegistered,
  type Copied,
  type Migration,
  type MigrationPhase,
  type MigrationStage,
  migrationPhase,
  migrationStage,
  remainingMs,
} from '../../domain/migration.ts';
import { locatePartition } from '../../domain/topics.ts';
import { assertOk } from '../assert-ok.ts';
import type { Partitions } from '../partitions/partitions.ts';
import type { Replicator } from '../replication/replicator.ts';

export interface MigrationsOptions {
  readonly localId: number;
  readonly watch: MetadataWatch;
  readonly partitions: Partitions;
  readonly replicator: Pick<Replicator, 'copiedBytesOf'>;
  readonly calls: ControllerCalls;
  readonly clock: Clock;
  readonly timers: Timers;
  readonly transportOf: (url: string) => LaneTransport;
}

export interface MigrationParams extends Migration {
  readonly topic: string;
  readonly partition: number;
  /** The throttle for a reassignment that this call starts, or 0 for none. A running one keeps its own throttle. */
  readonly bytesPerSecondMax: bigint;
}

export interface MigrationReport {
  readonly phase: MigrationPhase;
  readonly copiedBytes: number;
  readonly totalBytes: number;
  /** Undefined if there is no estimate. */
  readonly remainingMs: number | undefined;
}

const lookMs = 250;
/** The longest interval between two reports, even if nothing has changed. */
const quietMaxMs = 5_000;
const startTimeoutMs = 10_000;
const leaderTimeoutMs = 2_000;

export class Migrations {
  readonly #options: MigrationsOptions;

  constructor(options: MigrationsOptions) {
    this.#options = options;
  }

  /**
   * Reports progress until the partition has moved. The last report has the phase "done". Throws TOPIC_NOT_FOUND,
   * PARTITION_NOT_FOUND, BROKER_NOT_FOUND, INVALID_REQUEST (invalid source or target), REASSIGNMENT_IN_PROGRESS (a
   * different reassignment is running), REASSIGNMENT_NOT_FOUND (this one was canceled) or the controllers' error.
   */
  async *run(ask: MigrationParams, signal: AbortSignal): AsyncGenerator<MigrationReport, void> {
    const { clock, watch } = this.#options;
    assertRegistered(watch.image, ask);
    if (this.#stageOf(ask).kind === 'to-start') await this.#start(ask, signal);
    const sinceMs = clock.monotonicMs();
    let first: Copied | undefined;
    let last: Copied = { copiedBytes: 0, totalBytes: 0 };
    let lastReport: MigrationReport | undefined;
    let reportedAtMs = 0;
    while (!signal.aborted) {
      const stage = this.#stageOf(ask);
      if (stage.kind === 'to-start') {
        throw new DomainError(
          'REASSIGNMENT_NOT_FOUND',
          `the reassignment of ${ask.topic}-${ask.partition} was canceled`,
        );
      }
      if (stage.kind !== 'done') last = (await this.#copied(ask, signal)) ?? last;
      first ??= last;
      const nowMs = clock.monotonicMs();
      const pace = { bytes: last.copiedBytes, sinceBytes: first.copiedBytes, elapsedMs: nowMs - sinceMs };
      const report = reportOf(migrationPhase(stage, last, lastReport?.phase), last, remainingMs(pace, last.totalBytes));
      if (!isSame(report, lastReport) || nowMs - reportedAtMs >= quietMaxMs) {
        yield report;
        lastReport = report;
        reportedAtMs = nowMs;
      }
      if (stage.kind === 'done') return;
      await pause(this.#options.timers, lookMs, signal);
    }
  }

  #partitionOf({ topic, partition }: MigrationParams): PartitionImage {
    return locatePartition(this.#options.watch.image, topic, partition);
  }

  #stageOf(ask: MigrationParams): MigrationStage {
    return migrationStage(this.#partitionOf(ask), ask);
  }

  /** Resolves once the local metadata includes the controllers' decision. */
  async #start(ask: MigrationParams, signal: AbortSignal): Promise<void> {
    const { calls, watch } = this.#options;
    const stage = this.#stageOf(ask);
    if (stage.kind !== 'to-start') return;
    const { topic, partition, bytesPerSecondMax } = ask;
    const request = {
      version: apiVersion,
      bytesPerSecondMax,
      partitions: [{ topicPartition: { topic, partition }, replicas: [...stage.replicas] }],
    };
    const options = { signal, timeoutMs: startTimeoutMs };
    const answer = await calls.unary(AdminService.method.startReassignment, request, options);
    assertOk(answer);
    await watch.waitForVersion(Number(answer.metadataVersion), signal);
  }

  /** Returns how much of the log the target has, or undefined if there is no leader or it does not respond. */
  async #copied(ask: MigrationParams, signal: AbortSignal): Promise<Copied | undefined> {
    const { localId, partitions, replicator } = this.#options;
    const { topicId, leaderId, partition } = this.#partitionOf(ask);
    if (leaderId !== localId) return this.#askLeader(ask, leaderId, signal);
    const replica = partitions.find(topicId, partition);
    if (replica?.log === undefined) return undefined;
    return {
      copiedBytes: replicator.copiedBytesOf(replica, ask.targetId),
      totalBytes: replica.log.sizeBytes,
    };
  }

  async #askLeader(
    { topic, partition, targetId }: MigrationParams,
    leaderId: PartitionImage['leaderId'],
    signal: AbortSignal,
  ): Promise<Copied | undefined> {
    const { watch, transportOf } = this.#options;
    const leader = watch.image.broker(leaderId);
    const endpoint = leader && endpointOf(leader, 'internal');
    if (endpoint === undefined) return undefined;
    const { getPartitionState } = PartitionManagementService.method;
    const request = { version: apiVersion, topicPartition: { topic, partition } };
    try {
      const transport = transportOf(`http://${authorityOf(endpoint)}`);
      const { message } = await transport.unary(getPartitionState, signal, leaderTimeoutMs, undefined, request);
      const target = message.replicas.find(({ brokerId }) => brokerId === targetId);
      if (message.role !== 'leader' || target === undefined) return undefined;
      return { copiedBytes: Number(target.copiedBytes), totalBytes: Number(message.sizeBytes) };
    } catch (error) {
      if (!isDomainError(error) || signal.aborted) throw error;
      return undefined;
    }
  }
}

function reportOf(
  phase: MigrationPhase,
  { copiedBytes, totalBytes }: Copied,
  restMs: number | undefined,
): MigrationReport {
  if (phase === 'done') return { phase, copiedBytes: totalBytes, totalBytes, remainingMs: 0 };
  return { phase, copiedBytes, totalBytes, remainingMs: phase === 'swap' ? undefined : restMs };
}

function isSame(report: MigrationReport, before: MigrationReport | undefined): boolean {
  return (
    report.phase === before?.phase &&
    report.copiedBytes === before.copiedBytes &&
    report.totalBytes === before.totalBytes
  );
}
