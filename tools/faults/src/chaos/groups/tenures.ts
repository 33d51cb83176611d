/**
 * Computes how long partitions stalled from the members' event logs. A tenure is the time for which one member owns a
 * partition. Within a tenure, reading must not pause for longer than the limit for an unmoved partition. Between
 * tenures, it pauses for the handover.
 *
 * A partition is stalled while it has records to read and no member receives them. A stall starts at the last delivery,
 * or at the acknowledgment of the next records if that is later. Periods in which the harness stalled or the member was
 * paused are excluded.
 */
import type { DiaryEvent } from './diary.ts';

export interface Span {
  readonly fromMs: number;
  readonly toMs: number;
}

export interface MemberLife {
  readonly name: string;
  readonly events: readonly DiaryEvent[];
  /** The periods in which the process was paused. */
  readonly pauses: readonly Span[];
  /** Undefined while the member is running. */
  readonly end: { readonly how: 'leave' | 'kill'; readonly atMs: number } | undefined;
}

/**
 * Why a partition changed owners: its owner left, was killed, or released it in a rebalance. `silent` means that the
 * owner or another member was unresponsive, so the group had to wait for a session timeout.
 */
export type HandOver = 'leave' | 'kill' | 'rebalance' | 'silent';

export interface StandStill extends Span {
  readonly partition: number;
  readonly tookMs: number;
}

export interface StandStills {
  /** The longest stall within each tenure. */
  readonly unmoved: readonly StandStill[];
  readonly moved: Readonly<Record<HandOver, readonly StandStill[]>>;
  /** The number of handovers that were excluded because the harness stalled. */
  readonly leftOut: number;
}

export interface Evidence {
  readonly lives: readonly MemberLife[];
  /** By partition and offset: when the record was acknowledged. */
  readonly acknowledgedMs: readonly (readonly number[])[];
  /** The periods in which the harness stalled. */
  readonly lapses: readonly Span[];
  /** The end of the warmup. Stalls of unmoved partitions that began earlier are ignored. */
  readonly fromMs: number;
  /** How long a member may be unresponsive before it is removed. */
  readonly sessionMs: number;
}

type Read = Extract<DiaryEvent, { what: 'read' }>;

interface Tenure {
  readonly life: MemberLife;
  readonly partition: number;
  readonly fromMs: number;
  readonly reads: Read[];
  end: 'given-up' | 'lost' | undefined;
}

export function standStillsOf(evidence: Evidence): StandStills {
  const tenures = evidence.lives.flatMap(tenuresOf).filter(({ reads }) => reads.length > 0);
  const moved: Record<HandOver, StandStill[]> = { leave: [], rebalance: [], kill: [], silent: [] };
  let leftOut = 0;
  for (const all of Map.groupBy(tenures, ({ partition }) => partition).values()) {
    const sorted = all.toSorted((left, right) => left.fromMs - right.fromMs);
    for (const [index, next] of sorted.entries()) {
      const last = sorted[index - 1];
      if (last === undefined) continue;
      const still = handOver(last, next, evidence);
      if (touches(evidence.lapses, still)) leftOut++;
      else moved[howOf(last, still, evidence)].push(still);
    }
  }
  const unmoved = tenures.flatMap((tenure) => longestWithin(tenure, evidence) ?? []);
  return { unmoved, moved, leftOut };
}

/** Returns the acknowledged offsets that no member read, by partition. */
export function unreadOf({ lives, acknowledgedMs }: Evidence): readonly (readonly number[])[] {
  const isRead = acknowledgedMs.map((all) => new Uint8Array(all.length));
  for (const event of lives.flatMap(({ events }) => events)) {
    if (event.what === 'read') isRead[event.partition]?.fill(1, event.first, event.end);
  }
  return isRead.map((all) => [...all.keys()].filter((offset) => all[offset] === 0));
}

/** Counts the record deliveries to all members. */
export function countReads({ lives }: Evidence): number {
  const events = lives.flatMap((life) => life.events);
  return events.reduce((sum, event) => sum + (event.what === 'read' ? event.end - event.first : 0), 0);
}

function tenuresOf(life: MemberLife): readonly Tenure[] {
  const all: Tenure[] = [];
  const held = new Map<number, Tenure>();
  for (const event of life.events) {
    if (event.what === 'read') {
      held.get(event.partition)?.reads.push(event);
      continue;
    }
    for (const partition of event.partitions) {
      if (event.what === 'taken') {
        const tenure: Tenure = { life, partition, fromMs: event.atMs, reads: [], end: undefined };
        held.set(partition, tenure);
        all.push(tenure);
      } else {
        const tenure = held.get(partition);
        if (tenure !== undefined) tenure.end = event.what;
        held.delete(partition);
      }
    }
  }
  return all;
}

/** A member that was paused may keep reading briefly after the next owner has started. */
function handOver({ reads, partition }: Tenure, next: Tenure, { acknowledgedMs }: Evidence): StandStill {
  const first = next.reads[0] as Read;
  const last = reads.findLast(({ atMs }) => atMs < first.atMs) ?? (reads[0] as Read);
  return still(partition, last, first, acknowledgedMs);
}

function longestWithin({ reads, partition, life }: Tenure, evidence: Evidence): StandStill | undefined {
  let longest: StandStill | undefined;
  for (const [index, read] of reads.entries()) {
    const last = reads[index - 1];
    if (last === undefined) continue;
    const each = still(partition, last, read, evidence.acknowledgedMs);
    if (each.fromMs < evidence.fromMs || each.tookMs <= (longest?.tookMs ?? -1)) continue;
    if (!touches(evidence.lapses, each) && !touches(life.pauses, each)) longest = each;
  }
  return longest;
}

function still(partition: number, last: Read, next: Read, acknowledgedMs: readonly (readonly number[])[]): StandStill {
  const fromMs = Math.max(last.atMs, acknowledgedMs[partition]?.[next.first] ?? 0);
  return { partition, fromMs, toMs: next.atMs, tookMs: Math.max(0, next.atMs - fromMs) };
}

function howOf({ life, end }: Tenure, span: Span, { lives, sessionMs }: Evidence): HandOver {
  const isOwnEnd = end === undefined && life.end !== undefined;
  if (isOwnEnd && life.end?.how === 'kill') return 'kill';
  if (end === 'lost' || lives.some((other) => touches(silencesOf(other, sessionMs), span))) return 'silent';
  return isOwnEnd ? 'leave' : 'rebalance';
}

/** Returns the periods in which the member was paused, or dead but not yet removed. */
function silencesOf({ pauses, end }: MemberLife, sessionMs: number): readonly Span[] {
  return end?.how === 'kill' ? [...pauses, { fromMs: end.atMs, toMs: end.atMs + sessionMs }] : pauses;
}

function touches(spans: readonly Span[], { fromMs, toMs }: Span): boolean {
  return spans.some((span) => span.fromMs <= toMs && span.toMs >= fromMs);
}
