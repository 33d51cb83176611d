/**
 * Finds the records that `min` and `max` leave out because a group's values have different types. Numbers take precedence
 * over strings, and strings over booleans, so the outcome does not depend on the order of the records. A string is
 * therefore known to be a failure only once its group has a number, which may come from a later job.
 */
import { type Candidates, type Group, precedenceOf } from './aggregates.ts';

const typeNames = ['null', 'boolean', 'string', 'number'];

/** `types` has the precedence of a record's value for each accumulator, or 0 if that value cannot be overruled. */
export function addCandidates(group: Group, types: string, { records, first }: Candidates): void {
  group.candidates ??= new Map();
  const known = group.candidates.get(types);
  if (known === undefined) group.candidates.set(types, { records, first });
  else known.records += records;
}

/** Removes and returns the candidates that a value of another type has overruled. */
export function takeOverruled(group: Group): { readonly records: number; readonly failure: string }[] {
  const overruled = [];
  for (const [types, { records, first }] of group.candidates ?? []) {
    for (const [index, { extreme }] of group.accumulators.entries()) {
      const [own, winner] = [Number(types[index] ?? 0), precedenceOf(extreme)];
      if (own === 0 || own === winner) continue;
      const reason = `min() and max() cannot compare a ${typeNames[own]} with the ${typeNames[winner]}s of other records`;
      overruled.push({ records, failure: `${first}: ${reason}` });
      group.candidates?.delete(types);
      break;
    }
  }
  return overruled;
}
