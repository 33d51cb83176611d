/** Computes a trial's verdict from the disk audits and the clients' whole history, along with its figures. */

import type { Findings } from '../chaos/findings.ts';
import type { Verdict } from '../chaos/judge.ts';
import { type Spread, spreadOf } from '../chaos/measures.ts';
import { checkRecords, type RecordCounts } from '../check/records/check-records.ts';
import { readRecordFile } from '../check/records/record-file.ts';
import type { BrokerLogs } from './broker-logs.ts';

/** The result of a complete or partial round. */
export interface RoundResult {
  /** Measured from when all processes were ready. Undefined on a timeout. */
  readonly writableMs: number | undefined;
  readonly wholeMs: number | undefined;
  readonly tookMs: number;
}

export interface TrialSummary {
  readonly seed: number;
  readonly rounds: number;
  readonly seconds: number;
  readonly isGood: boolean;
  /** The number of faults of each kind. */
  readonly faults: Readonly<Record<string, number>>;
  /** The counts of events in the brokers' log output, and other counters. */
  readonly counts: Readonly<Record<string, number>>;
  readonly records: RecordCounts;
  /** How much data the disk audits compared. */
  readonly compared: { readonly records: number; readonly bytes: number };
  /** Measured from when the last process was ready. */
  readonly writableMs: Spread;
  readonly wholeMs: Spread;
  readonly roundMs: Spread;
  readonly verdicts: readonly Verdict[];
}

export interface TrialRun {
  readonly seed: number;
  readonly rounds: readonly RoundResult[];
  /** The number of faults of each kind. */
  readonly faults: ReadonlyMap<string, number>;
  readonly tookMs: number;
  readonly compared: { readonly records: number; readonly bytes: number };
  readonly logs: BrokerLogs;
  readonly findings: Findings;
  readonly historyFile: string;
}

export function judge(run: TrialRun): TrialSummary {
  const { seed, rounds, faults, tookMs, compared, logs, findings, historyFile } = run;
  const report = checkRecords(readRecordFile(historyFile));
  const anomalies = report.findings.map(({ name, text, operations }) =>
    [`${name}: ${text}`, ...operations].join('\n    '),
  );
  const writable = rounds.flatMap(({ writableMs }) => writableMs ?? []);
  const { counts } = report;
  const verdicts: Verdict[] = [
    verdict(
      'disks and promises agree',
      findings.all,
      `${compared.records} records, ${compared.bytes} bytes, on all replicas`,
    ),
    verdict('what clients were told agrees', anomalies, `${counts.acknowledged} acknowledged, ${counts.polled} polled`),
    verdict('nothing durable was damaged', logs.damage, "according to the brokers' logs"),
    verdict(
      'something happened',
      rounds.length > 0 && counts.acknowledged > 0 ? [] : ['no round, or no record'],
      `${rounds.length} rounds`,
    ),
  ];
  return {
    seed,
    compared,
    verdicts,
    rounds: rounds.length,
    seconds: Math.round(tookMs / 1_000),
    isGood: verdicts.every(({ isGood }) => isGood),
    faults: Object.fromEntries([...faults].sort(([left], [right]) => (left < right ? -1 : 1))),
    counts: { ...logs.counts, ...Object.fromEntries(findings.counts()) },
    records: counts,
    writableMs: spreadOf(writable),
    wholeMs: spreadOf(rounds.flatMap(({ wholeMs }) => wholeMs ?? [])),
    roundMs: spreadOf(rounds.map((round) => round.tookMs)),
  };
}

function verdict(name: string, wrong: readonly string[], checked: string): Verdict {
  return { name, isGood: wrong.length === 0, text: wrong.length === 0 ? checked : wrong.join('\n') };
}
