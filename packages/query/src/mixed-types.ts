/**
 * Finds the records that `min` and `max` leave out because a group's values have different types. Numbers take precedence
 * over strings, and strings over booleans, so the outcome does not depend on the order of the records. A string is
 * therefore known to be a failure only once its group has a number, which may come from a later job.
 */
import { type Candidates, type Group, precedenceOf } from './aggregates.ts';
import type { AggregateFailure } from './jobs.ts';

const typeNames = ['null', 'boolean', 'string', 'number'];

/** Ends the `types` of records that are already counted as failed, so that no record is counted twice. */
export const countedMark = '!';

interface Overruled extends AggregateFailure {
  /** How many of the records had no failure before. */
  readonly newlyFailed: number;
}

/** `types` has the precedence of a record's value for each accumulator, or 0 if that value cannot be overruled. */
export function addCandidates(group: Group, types: string, { records, first }: Candidates): void {
  group.candidates ??= new Map();
  const known = group.candidates.get(types);
  if (known === undefined) group.candidates.set(types, { records, first });
  else known.records += records;
}

/** Removes and returns the values that one of another type has overruled. */
export function takeOverruled(group: Group): Overruled[] {
  const overruled: Overruled[] = [];
  // The loop also visits the entries that it adds, in which another accumulator may be overruled.
  for (const [types, candidates] of group.candidates ?? []) {
    const { records, first } = candidates;
    for (const [index, { extreme }] of group.accumulators.entries()) {
      const [own, winner] = [Number(types[index]) || 0, precedenceOf(extreme)];
      if (own === 0 || own === winner) continue;
      const reason = `min() and max() cannot compare a ${typeNames[own]} with the ${typeNames[winner]}s of other records`;
      const isCounted = types.endsWith(countedMark);
      overruled.push({ index, records, first: `${first}: ${reason}`, newlyFailed: isCounted ? 0 : records });
      group.candidates?.delete(types);
      const rest = `${types.slice(0, index)}0${types.slice(index + 1)}${isCounted ? '' : countedMark}`;
      if (/[1-9]/.test(rest)) addCandidates(group, rest, candidates);
      break;
    }
  }
  return overruled;
}
