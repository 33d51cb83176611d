/**
 * ResetOffsets: resolves the position at each partition's leader, then has the group's coordinator store the offsets.
 */

import type { OffsetAnswer, OffsetToCommit } from '@fleetmq/coordinator';
import type { Rights } from '@fleetmq/security';
import { DomainError } from '@fleetmq/shared';
import type { OffsetReset } from '../../wire/groups.ts';
import { perAllowedTopic, visibleOffsets } from './group-access.ts';
import type { GroupHost } from './groups.ts';
import type { PeerQuestions } from './peer-questions.ts';

/**
 * Returns one result per partition. Rejects with GROUP_NOT_EMPTY, or with GROUP_NOT_FOUND if the group does not exist
 * and no partitions are named.
 */
export async function resetOffsets(
  reset: OffsetReset,
  host: GroupHost,
  peers: PeerQuestions,
  rights: Rights,
  signal: AbortSignal,
): Promise<OffsetAnswer[]> {
  const { groupId, partitions } = reset;
  const targets =
    partitions.length > 0
      ? partitions
      : await host.call((coordinator, { topics }) => {
          const { offsets } = coordinator.describe(groupId, topics);
          return { answer: visibleOffsets(rights, offsets).map(({ target }) => target), records: [] };
        });
  return perAllowedTopic(rights, 'READ', targets, (allowed) =>
    store({ ...reset, partitions: allowed }, host, peers, signal),
  );
}

/** September 2001, in milliseconds. */
const timeMinMs = 1e12;

/** Refuses an offset that must be a time, because moving the group to the end instead would skip all that it has not read. */
function assertReached({ position }: OffsetReset['position'], places: readonly (number | DomainError)[]): void {
  const offsets = places.filter((place) => typeof place === 'number');
  if (position.case !== 'offset' || position.value < timeMinMs) return;
  if (offsets.length === 0 || offsets.some((offset) => offset >= position.value)) return;
  const text = `offset ${position.value} is past the end of every chosen partition: give a time as a timestamp, or choose the latest offset`;
  throw new DomainError('OFFSET_OUT_OF_RANGE', text);
}

async function store(
  { groupId, partitions: targets, position, isDryRun }: OffsetReset,
  host: GroupHost,
  peers: PeerQuestions,
  signal: AbortSignal,
): Promise<OffsetAnswer[]> {
  const places = await peers.offsetsAt(targets, position, signal);
  assertReached(position, places);
  const found = targets.flatMap((target, index): OffsetToCommit[] => {
    const offset = places[index];
    return typeof offset === 'number' ? [{ ...target, offset, leaderEpoch: 0, metadata: '', topicId: '' }] : [];
  });
  const stored = await host.call((coordinator, moment) => {
    const decision = coordinator.reset(groupId, found, moment);
    return isDryRun ? { ...decision, records: [] } : decision;
  });
  const answers = stored.values();
  return targets.map((target, index) => {
    const error = places[index];
    return error instanceof DomainError ? { target, error } : (answers.next().value as OffsetAnswer);
  });
}
