/** Performs the last upload of a broker that is stopping, or of a server that a newer one has replaced. */
import { BackupPeerService } from '@fleetmq/gen/broker/backup';
import { backupCoordinatorOf } from '@fleetmq/metadata';
import { apiVersion, type Clock, DomainError, isDomainError, pause, type Timers } from '@fleetmq/shared';
import type { BrokerCalls } from '../../cluster/broker-calls.ts';
import type { Partitions } from '../../partitions/partitions.ts';
import { withDeadline } from '../../store/best-effort.ts';
import type { BackupCoordinator } from '../coordinator.ts';

export interface LastUploadOptions {
  readonly localId: number;
  readonly brokers: BrokerCalls;
  readonly partitions: Pick<Partitions, 'all'>;
  readonly clock: Clock;
  readonly timers: Timers;
  readonly shutdownMs: number;
  readonly signal: AbortSignal;
}

/** The number of attempts to reach the coordinator. It may be stopping too, and another broker then takes over. */
const attemptsMax = 10;
const retryMs = 400;
const settleCheckMs = 5;

/** Backs up the partitions that this broker leads. Returns the reason if that failed, and otherwise undefined. */
export async function lastUpload(
  coordinator: BackupCoordinator,
  options: LastUploadOptions,
): Promise<string | undefined> {
  const { brokers, clock, shutdownMs } = options;
  const deadlineMs = clock.monotonicMs() + shutdownMs;
  // Only the broker of a single-node cluster waits for its writes in flight. In a larger cluster, the next leader
  // uploads them.
  const isSettled = brokers.image.brokers().length > 1 || (await settle(deadlineMs - shutdownMs / 2, options));
  const failure = await flush(coordinator, deadlineMs, options);
  return failure ?? (isSettled ? undefined : 'the disk has not finished its last writes');
}

/**
 * Waits until the writes in flight are durable, because they will still be acknowledged and must be in the last upload.
 * The caller must already be refusing new writes. Returns false if the deadline passes first.
 */
async function settle(deadlineMs: number, { partitions, clock, timers, signal }: LastUploadOptions): Promise<boolean> {
  for (const replica of [...partitions.all()]) {
    while (!replica.failure && (replica.state.leader?.durableEndOffset ?? Infinity) < (replica.log?.endOffset ?? 0)) {
      if (clock.monotonicMs() >= deadlineMs || signal.aborted) return false;
      await pause(timers, settleCheckMs, signal);
    }
  }
  return true;
}

async function flush(
  coordinator: BackupCoordinator,
  deadlineMs: number,
  { localId, brokers, clock, timers, signal }: LastUploadOptions,
): Promise<string | undefined> {
  for (let attempt = 1; ; attempt++) {
    const leftMs = Math.max(1, Math.ceil(deadlineMs - clock.monotonicMs()));
    const brokerId = backupCoordinatorOf(brokers.image.brokers())?.brokerId;
    try {
      if (brokerId === undefined) throw new DomainError('NOT_AVAILABLE', 'no broker is in service');
      if (brokerId === localId) await withDeadline(timers, leftMs, (late) => coordinator.flush(localId, late));
      else
        await brokers.call(
          brokerId,
          BackupPeerService.method.flushBackup,
          { version: apiVersion, brokerId: localId },
          leftMs,
        );
      return undefined;
    } catch (error) {
      if (!isDomainError(error)) throw error;
      if (error.code === 'BACKUP_STORE_FAILED' || attempt === attemptsMax) return error.message;
      if (clock.monotonicMs() + retryMs >= deadlineMs) return `backup.shutdown-ms has passed (${coordinator.obstacle})`;
      await pause(timers, retryMs, signal);
    }
  }
}
