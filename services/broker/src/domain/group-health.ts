/**
 * Judges a group's progress from periodic readings of its lag: whether a member has stopped committing, whether retention is about
 * to overtake the group, and whether it has. It only reports, because a handler that is merely slow must be allowed to finish.
 */
import { countOf, type Finding, formatTopicPartition, type TopicPartitionName } from '@fleetmq/shared';

/** A group's position in one partition. */
export interface Reading extends TopicPartitionName {
  /** Undefined if the group has not committed here. */
  readonly offset: number | undefined;
  /** The member that may read the partition. */
  readonly owner: { readonly memberId: string; readonly clientId: string } | undefined;
  /** The high watermark. */
  readonly end: number;
  /** How many offsets from `offset` on have been deleted. */
  readonly deletedCount: number;
  /** The age of the oldest stored record that is not committed, or 0 if there is none. */
  readonly ageMs: number;
  /** The estimated size of those records, or 0 if it is unknown. */
  readonly unreadBytes: number;
  /** The limits at which the topic deletes records, if it has any. */
  readonly retentionMs?: number | undefined;
  readonly retentionBytes?: number | undefined;
}

/** What the earlier readings have shown of a partition. */
export interface Track {
  readonly offset: number | undefined;
  readonly memberId: string | undefined;
  /** Since when records have waited at this offset for this member. */
  readonly waitingSinceMs: number | undefined;
  /** From `offset` up to here, the log had only markers and aborted records, whose deletion is no loss. */
  readonly emptyTo: number;
  /** The records that were deleted unread. Once a running group has skipped them, they are kept until `untilMs`. */
  readonly loss: { readonly from: number; readonly to: number; readonly untilMs?: number } | undefined;
}

export interface Observation {
  readonly reading: Reading;
  readonly track: Track;
}

/** A group that skips deleted records automatically leaves no other trace, so an operator needs time to see it. */
const skippedForMs = 3_600_000;
/** This leaves as much time to react as the group took to fall behind. */
const warningShare = 0.5;
const listedMax = 3;

export function advanceTrack(before: Track | undefined, reading: Reading, nowMs: number): Track {
  const { offset, owner, end, deletedCount, ageMs } = reading;
  const same = before?.offset === offset ? before : undefined;
  const isWaiting = owner !== undefined && ageMs > 0;
  const sinceMs = same?.memberId === owner?.memberId ? same?.waitingSinceMs : undefined;
  const from = Math.max(offset ?? 0, same?.emptyTo ?? 0);
  const to = (offset ?? 0) + deletedCount;
  const isLost = deletedCount > 0 && from < to;
  return {
    offset,
    memberId: owner?.memberId,
    waitingSinceMs: isWaiting ? (sinceMs ?? nowMs) : undefined,
    emptyTo: ageMs === 0 && !isLost ? end : from,
    loss: isLost ? { from, to } : skippedLoss(before, owner !== undefined, nowMs),
  };
}

/** An operator can move only a group without members, and then knows of the loss. */
function skippedLoss(before: Track | undefined, hasOwner: boolean, nowMs: number): Track['loss'] {
  if (before?.loss === undefined) return undefined;
  const { untilMs = hasOwner ? nowMs + skippedForMs : nowMs } = before.loss;
  return nowMs < untilMs ? { ...before.loss, untilMs } : undefined;
}

/** Returns at most one finding for each member, and two for the group. */
export function* groupFindings(
  groupId: string,
  observations: readonly Observation[],
  { nowMs, stallMs }: { readonly nowMs: number; readonly stallMs: number },
): Generator<Finding> {
  const subject = `group ${groupId}` as const;
  const stalled = observations.filter(({ track }) => nowMs - (track.waitingSinceMs ?? nowMs) >= stallMs);
  for (const [memberId, held] of Map.groupBy(stalled, ({ track }) => track.memberId)) {
    const clientId = held[0]?.reading.owner?.clientId;
    const member = `member ${memberId}${clientId ? ` (client ${clientId})` : ''} of ${subject}`;
    const message = `${member} has committed nothing for over ${stallMs / 1_000} s, although records wait in ${listed(held, position)}`;
    yield { code: 'MEMBER_STALLED', subject, key: memberId, message };
  }
  const expiring = observations.filter(({ reading }) => nearLimit(reading) !== undefined);
  if (expiring.length > 0) {
    const records = listed(expiring, (each) => `${position(each)} (over half of its ${nearLimit(each.reading)})`);
    const message = `retention will delete records that ${subject} has not read, unless it catches up: ${records}`;
    yield { code: 'GROUP_NEAR_RETENTION', subject, message };
  }
  const lost = observations.filter(({ track }) => track.loss !== undefined);
  if (lost.length > 0) {
    const count = lost.reduce((sum, { track: { loss } }) => sum + (loss ? loss.to - loss.from : 0), 0);
    const message = `${subject} has lost ${countOf(count, 'record')}, deleted before it committed them: ${listed(lost, lostRange)}`;
    yield { code: 'RECORDS_DELETED_UNREAD', subject, message };
  }
}

/** Returns the setting that will delete the group's next records. */
function nearLimit({ ageMs, unreadBytes, retentionMs, retentionBytes }: Reading): string | undefined {
  if (ageMs === 0) return undefined;
  if (retentionMs !== undefined && ageMs >= retentionMs * warningShare) return 'retention.ms';
  if (retentionBytes !== undefined && unreadBytes >= retentionBytes * warningShare) return 'retention.bytes';
  return undefined;
}

function position({ reading: { topic, partition, offset, deletedCount } }: Observation): string {
  const from = offset === undefined ? 'its start' : `offset ${offset + deletedCount}`;
  return `${formatTopicPartition(topic, partition)} from ${from}`;
}

function lostRange({ reading: { topic, partition }, track: { loss } }: Observation): string {
  return `offsets ${loss?.from} to ${(loss?.to ?? 0) - 1} of ${formatTopicPartition(topic, partition)}`;
}

function listed(observations: readonly Observation[], format: (each: Observation) => string): string {
  const more = observations.length - listedMax;
  const shown = observations.slice(0, listedMax).map(format).join(', ');
  return more > 0 ? `${shown} and ${countOf(more, 'more partition')}` : shown;
}
