/**
 * An independent implementation of majorities for the invariants, so that a bug in the product's rule is not repeated
 * in the check. A joint configuration needs a majority of both halves (dissertation, section 4.3). A configuration
 * without voters decides nothing.
 */
import type { ConfState } from '@fleetmq/raft';

export type Voters = Pick<ConfState, 'voters' | 'votersOutgoing'>;

export function quorumOf(count: number): number {
  return Math.floor(count / 2) + 1;
}

export function halvesOf({ voters, votersOutgoing }: Voters): readonly (readonly number[])[] {
  return votersOutgoing.length === 0 ? [voters] : [voters, votersOutgoing];
}

export function votersOf(configuration: Voters): readonly number[] {
  return [...new Set(halvesOf(configuration).flat())].sort((left, right) => left - right);
}

/** Whether the controllers that satisfy `holds` form a quorum. */
export function isQuorum(configuration: Voters, holds: (controllerId: number) => boolean): boolean {
  return halvesOf(configuration).every((half) => {
    return half.length > 0 && half.filter(holds).length >= quorumOf(half.length);
  });
}

/** Whether the controllers that satisfy `holds` prevent the rest from forming a quorum. */
export function isBlocking(configuration: Voters, holds: (controllerId: number) => boolean): boolean {
  return !isQuorum(configuration, (controllerId) => !holds(controllerId));
}

/** The largest number that a majority has reached or exceeded. */
export function reachedByQuorum(configuration: Voters, numberOf: (controllerId: number) => number): number {
  const reached = halvesOf(configuration).map((half) => {
    const numbers = half.map(numberOf).sort((left, right) => right - left);
    return numbers[quorumOf(half.length) - 1] ?? Number.NEGATIVE_INFINITY;
  });
  return Math.min(...reached);
}

/** Whether every quorum of one configuration overlaps every quorum of the other. */
export function quorumsIntersect(left: Voters, right: Voters): boolean {
  const ids = [...new Set([...votersOf(left), ...votersOf(right)])];
  for (let subset = 0; subset < 2 ** ids.length; subset++) {
    const isIn = (id: number): boolean => ((subset >> ids.indexOf(id)) & 1) === 1;
    if (isQuorum(left, isIn) && isQuorum(right, (id) => !isIn(id))) return false;
  }
  return true;
}
