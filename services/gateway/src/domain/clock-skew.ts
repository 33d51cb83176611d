/**
 * Compares the clocks of a cluster's nodes. A node read its clock at some moment during a call, so its offset is known only as
 * a range. Two clocks differ only if their ranges do, so a slow network or a pause can hide a difference but never invent one.
 *
 * Sources: Cristian's algorithm, and etcd's threshold of one second.
 */
import { describeOffset, type Finding, type Subject } from '@fleetmq/shared';

/** The bounds of a node's time less this gateway's. */
export interface ClockOffset {
  readonly subject: Subject;
  readonly minMs: number;
  readonly maxMs: number;
}

const skewMaxMs = 1_000;
/** A call takes time to arrive, and a caller's clock is often less exact than a server's. */
const callerSkewMaxMs = 60_000;

/** `sentMs` and `receivedMs` are this gateway's wall times, which a jump of its clock can put in either order. */
export function clockOffset(subject: Subject, timeMs: number, sentMs: number, receivedMs: number): ClockOffset {
  return { subject, minMs: timeMs - Math.max(sentMs, receivedMs), maxMs: timeMs - Math.min(sentMs, receivedMs) };
}

/** Of two clocks that differ, this reports the one that differs from more of the others, or both if there is no majority. */
export function skewFindings(clocks: readonly ClockOffset[]): Finding[] {
  const opponents = new Map(
    clocks.map((clock) => [clock, clocks.filter((other) => Math.abs(gapMs(clock, other)) > skewMaxMs)]),
  );
  const countOf = (clock: ClockOffset): number => opponents.get(clock)?.length ?? 0;
  return [...opponents].flatMap(([clock, others]): Finding[] => {
    const [reference] = others.toSorted((left, right) => countOf(left) - countOf(right));
    if (reference === undefined || countOf(reference) > countOf(clock)) return [];
    const verdict = countOf(reference) < countOf(clock) ? ', with which more nodes agree' : ': either may be wrong';
    const distance = `${describeOffset(gapMs(clock, reference))} that of ${reference.subject}`;
    const { subject } = clock;
    return [{ code: 'CLOCK_SKEW', subject, message: `the clock of ${subject} is ${distance}${verdict}` }];
  });
}

/** The least by which the first clock is ahead of the second, or behind it if negative. */
function gapMs(clock: ClockOffset, other: ClockOffset): number {
  return Math.max(0, clock.minMs - other.maxMs) + Math.min(0, clock.maxMs - other.minMs);
}

/** A single server has no other clock to compare with. Only that caller is told, so its own wrong clock alarms nobody else. */
export function callerSkew(gateway: Subject, gatewayMs: number, callerMs: number): Finding | undefined {
  if (callerMs === 0 || Math.abs(gatewayMs - callerMs) <= callerSkewMaxMs) return undefined;
  const message = `the clock of ${gateway} is ${describeOffset(gatewayMs - callerMs)} yours: either may be wrong`;
  return { code: 'CLOCK_SKEW', subject: gateway, message };
}
