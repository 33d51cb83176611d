/**
 * DeleteRecords: the leader advances its log start, and responds once every in-sync replica has done the same and the
 * ISR is large enough. Only then can no later leader bring the records back.
 */
import type { ListenerName } from '@fleetmq/metadata';
import { DomainError, type Timers, type TopicPartitionName, toOffset } from '@fleetmq/shared';
import { assertServable } from '../../domain/fetch.ts';
import { assertChangeable } from '../../domain/topics.ts';
import type { Tiering } from '../tiering/tiering.ts';
import type { Partitions } from './partitions.ts';
import type { Replica } from './replica.ts';

export interface DeleteRecordsContext {
  readonly partitions: Partitions;
  readonly tiering: Pick<Tiering, 'deleteBefore'>;
  readonly listener: ListenerName;
  readonly timers: Timers;
  readonly assertServing: () => void;
}

export interface DeleteRecordsParams {
  readonly target: TopicPartitionName;
  readonly beforeOffset: bigint;
  readonly timeoutMs: number;
  readonly signal: AbortSignal;
}

/**
 * Returns the new log start offset once it is durable on every in-sync replica. An offset below the current log start
 * changes nothing.
 *
 * Rejects with the errors of `Partitions.leading`, with OFFSET_OUT_OF_RANGE past the high watermark, and with
 * NOT_ENOUGH_REPLICAS, in which case nothing is deleted. TIMEOUT means that a replica did not confirm in time or that
 * the leader changed, so the records may reappear.
 */
export async function deleteRecords(context: DeleteRecordsContext, ask: DeleteRecordsParams): Promise<number> {
  const { partitions, listener, assertServing } = context;
  const { target, beforeOffset } = ask;
  assertServing();
  assertChangeable(target.topic);
  const replica = partitions.leading(target.topic, target.partition, listener);
  const { leader } = replica.state;
  if (leader === undefined) throw new DomainError('NOT_AVAILABLE', `${replica.name} is changing its leader`);
  assertServable(leader);
  const before = toOffset(beforeOffset);
  if (before > leader.highWatermark) {
    const text = `offset ${before} is above the high watermark ${leader.highWatermark} of ${replica.name}`;
    throw new DomainError('OFFSET_OUT_OF_RANGE', text);
  }
  leader.assertEnoughInsync('nothing was deleted');
  await context.tiering.deleteBefore(replica, before, ask.signal);
  await untilShared(context, replica, leader.leaderEpoch, ask);
  return Math.max(before, replica.startOffset);
}

function untilShared(
  { timers }: DeleteRecordsContext,
  replica: Replica,
  leaderEpoch: number,
  { beforeOffset, timeoutMs, signal }: DeleteRecordsParams,
): Promise<void> {
  const before = Number(beforeOffset);
  return new Promise((resolve, reject) => {
    const end = (why: string | undefined): void => {
      stopWatching();
      timer.cancel();
      signal.removeEventListener('abort', onAbort);
      if (why === undefined) resolve();
      else reject(new DomainError('TIMEOUT', `${why}: records of ${replica.name} below offset ${before} may reappear`));
    };
    const look = (): void => {
      const { leader } = replica.state;
      if (leader?.leaderEpoch !== leaderEpoch) end('the leader changed');
      else if (leader.isStartShared(before)) end(undefined);
    };
    const onAbort = (): void => end('the call was canceled');
    const stopWatching = replica.onFollowerNews(look);
    const timer = timers.after(timeoutMs, () =>
      end(`not every in-sync replica confirmed the deletion within ${timeoutMs} ms`),
    );
    signal.addEventListener('abort', onAbort, { once: true });
    if (signal.aborted) onAbort();
    else look();
  });
}
