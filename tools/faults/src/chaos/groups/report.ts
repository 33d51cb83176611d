/** Formats a run's summary for a terminal. */

import type { Spread } from '../measures.ts';
import { formatVerdicts, header, row } from '../report.ts';
import type { GroupSummary } from './judge.ts';

const handOvers = {
  leave: 'moved: its member left',
  rebalance: 'moved: revoked for another member',
  kill: 'moved: its member was killed',
  silent: 'moved while a member was unresponsive',
};

export function formatGroupSummary(summary: GroupSummary): readonly string[] {
  const { seed, rounds, seconds, faults, records, unmovedMs, handOverMs, lapsesMs, verdicts, isGood } = summary;
  const spread = ({ count, p50, p99, max }: Spread): number[] => [count, p50, p99, max].map(Math.round);
  return [
    '',
    `seed ${seed}, ${rounds} rounds, ${seconds} s`,
    '',
    header('members', ['times']),
    ...Object.entries(faults).map(([what, count]) => row(what, [count])),
    '',
    header('records', ['count']),
    ...Object.entries(records).map(([what, count]) => row(what, [count])),
    '',
    header('partition stall time, in ms', ['times', 'p50', 'p99', 'max']),
    row('not moved: the longest stall at one member', spread(unmovedMs)),
    ...Object.entries(handOvers).map(([how, text]) => row(text, spread(handOverMs[how as keyof typeof handOvers]))),
    row('the harness itself', spread(lapsesMs)),
    '',
    ...formatVerdicts(verdicts),
    '',
    isGood ? 'all is well' : 'NOT WELL',
  ];
}
