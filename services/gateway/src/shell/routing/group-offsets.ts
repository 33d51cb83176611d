/** Reads and commits the offsets of a group member for which the gateway acts. */
import {
  ConsumerService,
  type IsolationLevel,
  type OffsetResult,
  type StartPosition,
} from '@fleetmq/gen/client/consumer';
import { chunksOf, DomainError, errorName, isDomainError, type Random, type TopicPartitionName } from '@fleetmq/shared';
import type { CallContext } from './broker-calls.ts';
import { askCoordinator } from './coordinator-calls.ts';
import { findOffsets } from './offset-calls.ts';
import type { Upstreams } from './upstreams.ts';

export interface MemberCalls {
  readonly upstreams: Upstreams;
  readonly random: Random;
  readonly caller: {
    readonly groupId: string;
    readonly clientId: string;
    readonly memberId: string;
    readonly memberEpoch: number;
  };
  /** Returns the context of the next call. */
  readonly context: () => CallContext;
}

interface Commit extends TopicPartitionName {
  readonly topicId: string;
  readonly offset: number;
}

interface Starts {
  readonly start?: StartPosition | ((partition: number) => StartPosition | undefined) | undefined;
  readonly isolationLevel: IsolationLevel | undefined;
  /** Default true, because resolving `start` again later could skip records. */
  readonly commitsStart?: boolean;
}

/** The most that a coordinator accepts in one call. */
const partitionsMax = 10_000;
/** Partitions whose leaders take longer must not hold up the others. */
const lookupMs = 2_000;
const { method } = ConsumerService;

/**
 * Returns the committed offsets in order. The previous owner may still have an open transaction, whose input must not be read
 * again at any isolation level, so by default this waits for stable offsets.
 */
export async function fetchCommitted(
  member: MemberCalls,
  targets: readonly TopicPartitionName[],
  { requireStable }: { readonly requireStable: boolean } = { requireStable: true },
): Promise<OffsetResult[]> {
  const results: OffsetResult[] = [];
  for (const partitions of chunksOf(targets, partitionsMax)) {
    const request = { ...member.caller, partitions: [...partitions], requireStable };
    results.push(...(await askCoordinator(member, method.fetchOffsets, request, member.context())).offsets);
  }
  // A denied lookup does not mean that there is no offset.
  const failure = results.map(errorOf).find(isDomainError);
  if (failure !== undefined) throw failure;
  return results;
}

/** Returns the error of each offset that was refused, in order. */
export async function commitOffsets(
  member: MemberCalls,
  commits: readonly Commit[],
): Promise<(DomainError | undefined)[]> {
  const results: OffsetResult[] = [];
  for (const chunk of chunksOf(commits, partitionsMax)) {
    const offsets = chunk.map(({ topic, partition, topicId, offset }) => ({
      topicPartition: { topic, partition },
      topicId,
      offset: BigInt(offset),
    }));
    results.push(
      ...(await askCoordinator(member, method.commitOffsets, { ...member.caller, offsets }, member.context())).offsets,
    );
  }
  return results.map(errorOf);
}

/**
 * Returns where the member starts in each partition that it has gained, or why that is not known yet. Without a committed
 * offset, `start` is resolved and, with `commitsStart`, committed.
 */
export async function findStarts(
  member: MemberCalls,
  targets: readonly TopicPartitionName[],
  where: Starts,
): Promise<(number | DomainError)[]> {
  return startsAfter(member, targets, await fetchCommitted(member, targets), where);
}

/** Like `findStarts`, for a caller that has the result of `fetchCommitted`. */
export async function startsAfter(
  member: MemberCalls,
  targets: readonly TopicPartitionName[],
  committed: readonly OffsetResult[],
  { start, isolationLevel, commitsStart = true }: Starts,
): Promise<(number | DomainError)[]> {
  const starts: (number | DomainError)[] = committed.map(({ offset }) => Number(offset));
  const startOf = typeof start === 'function' ? start : () => start;
  const open = committed.flatMap(({ offset, newPartition, topicId }, index) => {
    if (offset !== undefined) return [];
    const target = targets[index] as TopicPartitionName;
    return { ...target, topicId, index, start: newPartition ? undefined : startOf(target.partition) };
  });
  const found = await findOffsets(member.upstreams, open, isolationLevel, {
    ...member.context(),
    patienceMs: lookupMs,
  });
  const commits = open.flatMap((each, at) => {
    const offset = found[at] as number | DomainError;
    starts[each.index] = offset;
    return isDomainError(offset) ? [] : { ...each, offset };
  });
  if (!commitsStart) return starts;
  const refusals = await commitOffsets(member, commits);
  for (const [at, { index, offset }] of commits.entries()) starts[index] = refusals[at] ?? offset;
  return starts;
}

function errorOf({ errorCode, errorMessage }: OffsetResult): DomainError | undefined {
  return errorCode === 0 ? undefined : new DomainError(errorName(errorCode), errorMessage);
}
