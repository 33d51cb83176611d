/** Decides from two looks at Kafka whether its applications have stopped, and waits until they have. */
import { setTimeout as sleep } from 'node:timers/promises';
import { formatDuration } from '@fleetmq/client/formats';
import { listOf } from '../output/words.ts';
import type { SourceGroup } from './kafka-groups.ts';
import type { Extent } from './kafka-source.ts';

export interface Observation {
  /** By partition name. */
  readonly extents: ReadonlyMap<string, Extent | undefined>;
  readonly groups: readonly SourceGroup[];
}

const pollMs = 1_000;

/** Describes the first sign of writes or commits, if there is one. */
export function activityBetween(earlier: Observation, later: Observation): string | undefined {
  const written = [...later.extents].filter(([name, now]) => now?.endOffset !== earlier.extents.get(name)?.endOffset);
  if (written.length > 0) return `Kafka is still receiving records in ${listOf(written.map(([name]) => name))}`;
  const open = openTransactions(later.extents);
  if (open !== undefined) return open;
  const unstable = later.groups.filter(({ isUnstable }) => isUnstable);
  if (unstable.length > 0) return `Kafka has an open transaction with the offsets of group ${idsOf(unstable)}`;
  const before = new Map(earlier.groups.map((group) => [group.groupId, positionsOf(group)]));
  const moved = later.groups.filter((group) => (before.get(group.groupId) ?? '') !== positionsOf(group));
  return moved.length > 0 ? `Kafka is still receiving commits from group ${idsOf(moved)}` : undefined;
}

export function openTransactions(extents: Observation['extents']): string | undefined {
  const open = [...extents].filter(([, extent]) => extent?.stableOffset !== extent?.endOffset);
  const starts = open.map(([name, extent]) => `${name} from offset ${extent?.stableOffset}`);
  return open.length > 0 ? `Kafka has an open transaction in ${listOf(starts)}` : undefined;
}

export function liveMembers({ groups }: Pick<Observation, 'groups'>): string | undefined {
  const live = groups.filter(({ hasMembers }) => hasMembers);
  return live.length > 0 ? `Kafka still has live members in group ${idsOf(live)}` : undefined;
}

/** Returns the last look, once Kafka has had no members, writes or commits for `quietMs`. Only the signal limits the wait. */
export async function untilQuiet(
  observe: () => Promise<Observation>,
  quietMs: number,
  { signal, say }: { readonly signal: AbortSignal; readonly say: (text: string) => void },
): Promise<Observation> {
  say(`waiting until Kafka has had no group members, writes or commits for ${formatDuration(quietMs)}`);
  let earlier = await observe();
  let quietSinceMs = performance.now();
  let reported: string | undefined;
  for (;;) {
    await sleep(Math.min(pollMs, Math.max(quietMs, pollMs / 10)), undefined, { signal });
    // A look takes time, and vouches only for the moment at which it began.
    const lookedAtMs = performance.now();
    const later = await observe();
    const reason = liveMembers(later) ?? liveMembers(earlier) ?? activityBetween(earlier, later);
    if (reason === undefined && lookedAtMs - quietSinceMs >= quietMs) return later;
    if (reason !== undefined) quietSinceMs = performance.now();
    if (reason !== undefined && reason !== reported) say(`waiting: ${reason}`);
    reported = reason;
    earlier = later;
  }
}

function idsOf(groups: readonly SourceGroup[]): string {
  return listOf(groups.map(({ groupId }) => groupId));
}

function positionsOf({ offsets }: SourceGroup): string {
  return offsets.map(({ topic, partition, offset }) => [topic, partition, offset]).join();
}
