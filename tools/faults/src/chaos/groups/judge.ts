/** Computes the verdict and the figures of a consumer group run. */
import type { Findings } from '../findings.ts';
import type { Verdict } from '../judge.ts';
import { type Spread, spreadOf } from '../measures.ts';
import { countReads, type Evidence, type HandOver, type StandStill, standStillsOf, unreadOf } from './tenures.ts';

export interface GroupRun {
  readonly seed: number;
  readonly tookMs: number;
  readonly rounds: number;
  readonly faults: ReadonlyMap<string, number>;
  readonly findings: Findings;
  readonly evidence: Evidence;
  /** The group's final committed offsets, by partition. */
  readonly committed: readonly number[];
  /** The READ_COMMITTED output values, by input partition. Undefined if the members only read. */
  readonly output: readonly (readonly string[])[] | undefined;
}

export interface GroupSummary {
  readonly seed: number;
  readonly seconds: number;
  readonly rounds: number;
  readonly isGood: boolean;
  readonly faults: Readonly<Record<string, number>>;
  readonly records: Readonly<Record<string, number>>;
  /** The longest stall in each tenure of a partition. */
  readonly unmovedMs: Spread;
  /** The time from the previous owner's last record to the next owner's first. */
  readonly handOverMs: Readonly<Record<HandOver, Spread>>;
  /** How long the harness itself stalled. */
  readonly lapsesMs: Spread;
  readonly verdicts: readonly Verdict[];
}

export function judgeGroup(run: GroupRun): GroupSummary {
  const { seed, rounds, tookMs, faults, evidence, findings, output } = run;
  const { unmoved, moved, leftOut } = standStillsOf(evidence);
  const handOverMs = mapValues(moved, (all) => spreadOf(tookOf(all)));
  const acknowledged = evidence.acknowledgedMs.reduce((sum, all) => sum + all.length, 0);
  const verdicts = [
    output === undefined ? judgeAtLeastOnce(evidence) : judgeExactlyOnce(evidence, output),
    judgeCommitted(run),
    verdict('nothing else was found', findings.all, 'no member ended that should not, and every record was written'),
  ];
  return {
    seed,
    rounds,
    seconds: Math.round(tookMs / 1_000),
    isGood: acknowledged > 0 && verdicts.every(({ isGood }) => isGood),
    faults: Object.fromEntries([...faults].sort()),
    records: {
      acknowledged,
      'handed over': countReads(evidence),
      ...(output !== undefined && { 'in the output': output.reduce((sum, all) => sum + all.length, 0) }),
      'hand-overs left out: the harness stood still': leftOut,
    },
    unmovedMs: spreadOf(tookOf(unmoved)),
    handOverMs,
    lapsesMs: spreadOf(evidence.lapses.map(({ fromMs, toMs }) => toMs - fromMs)),
    verdicts,
  };
}

function judgeAtLeastOnce(evidence: Evidence): Verdict {
  const wrong = unreadOf(evidence).flatMap((offsets, partition) => {
    return offsets.length === 0 ? [] : [`partition ${partition}: no member read ${offsets.slice(0, 5).join(', ')}`];
  });
  return verdict('at least once', wrong, 'every record was read');
}

function judgeExactlyOnce({ acknowledgedMs }: Evidence, output: readonly (readonly string[])[]): Verdict {
  const wrong = acknowledgedMs.flatMap((all, partition) => {
    const values = output[partition] ?? [];
    const at = values.findIndex((value, index) => value !== String(index));
    if (at >= 0) return [`partition ${partition}: the output has ${values[at]} where ${at} was expected`];
    return values.length === all.length
      ? []
      : [`partition ${partition}: the output ends at ${values.length} of ${all.length}`];
  });
  return verdict('exactly once', wrong, 'the output holds every record once, in order');
}

function judgeCommitted({ committed, evidence }: GroupRun): Verdict {
  const wrong = evidence.acknowledgedMs.flatMap(({ length }, partition) => {
    const offset = committed[partition];
    return offset === length ? [] : [`partition ${partition} ends at ${length}, but the committed offset is ${offset}`];
  });
  return verdict('the group has committed all', wrong, 'up to the end of every partition');
}

function verdict(name: string, wrong: readonly string[], good: string): Verdict {
  const more = wrong.length > 3 ? `; and ${wrong.length - 3} more` : '';
  return { name, isGood: wrong.length === 0, text: wrong.length === 0 ? good : wrong.slice(0, 3).join('; ') + more };
}

function tookOf(all: readonly StandStill[]): readonly number[] {
  return all.map(({ tookMs }) => tookMs);
}

function mapValues<Key extends string, From, To>(
  record: Readonly<Record<Key, From>>,
  map: (value: From) => To,
): Readonly<Record<Key, To>> {
  const entries = (Object.entries(record) as [Key, From][]).map(([key, value]) => [key, map(value)]);
  return Object.fromEntries(entries) as Record<Key, To>;
}
