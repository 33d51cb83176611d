/**
 * Duplicates calls up to a few seconds later, after whatever has happened since, as a proxy or client does when it
 * retries a request that it believes was lost. Only transaction, group and queue calls and appends are duplicated,
 * since all of them promise to be safe to retry.
 */
import type { LaneTransport } from '@fleetmq/rpc';
import type { SimProcess } from '../process.ts';
import type { FleetWorld } from './world.ts';

const repeatable: ReadonlySet<string> = new Set([
  'CommitTransaction',
  'AbortTransaction',
  'EnlistInTransaction',
  'EndTransaction',
  'GroupHeartbeat',
  'CommitOffsets',
  'RetryJobs',
  'DiscardJobs',
  'DeleteSchedule',
  'Append',
]);
const polls: ReadonlySet<string> = new Set(['PollJobs', 'PollQueues']);
/** Most duplicates arrive soon, but some only after the state has changed considerably. */
const lateMaxMs = 10_000;

/** A commit without a member has no epoch, so an empty group cannot tell its duplicate from a new commit. */
function isRepeatable(method: string, request: object): boolean {
  const isPlainCommit = method === 'CommitOffsets' && 'memberId' in request && request.memberId === '';
  return repeatable.has(method) && !isPlainCommit;
}

export function withDoubles(lane: LaneTransport, world: FleetWorld, process: SimProcess) {
  const { seed, random, counts } = world;
  if (seed.doubledRate === 0) return lane;
  const chance = random(`doubles of ${process.name}`);
  const replayLater = (name: string, call: () => Promise<unknown>): void => {
    if (chance.next() >= seed.doubledRate) return;
    process.after(lateMaxMs * chance.next() ** 3, () => {
      counts.add(`calls that came twice: ${name}`);
      call().catch(() => undefined);
    });
  };
  const real = lane.unary;
  const unary: LaneTransport['unary'] = (method, signal, timeoutMs, header, input, values) => {
    if (isRepeatable(method.name, input)) {
      replayLater(method.name, () => real(method, undefined, timeoutMs, header, input, values));
    }
    return real(method, signal, timeoutMs, header, input, values);
  };
  const realRaw = lane.rawUnary.bind(lane);
  const rawUnary: LaneTransport['rawUnary'] = (method, request, call) => {
    // A late poll can lease jobs that no worker receives, so each one may delay the queue by a whole lease.
    if (polls.has(method.name) && !world.isHealed)
      replayLater(method.name, () => realRaw(method, request, { ...call, signal: undefined }));
    return realRaw(method, request, call);
  };
  return Object.assign(lane, { unary, rawUnary });
}
