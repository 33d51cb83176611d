/**
 * Checks a history of records for the anomalies of Jepsen's kafka workload, which docs/internals/simulation.md defines
 * along with their exemptions. It is a pure function that takes n log n time in the number of records and about 500
 * bytes of memory for each. It assumes no more than a response guarantees, so a send with an unknown outcome may be
 * stored at any offset or not at all.
 *
 * A run must end with all faults healed and every partition polled from start to end. Otherwise, anything not polled is
 * reported as `unseen`.
 */

import { none } from './columns.ts';
import type { CheckContext } from './context.ts';
import { checkCycles } from './cycles.ts';
import type { Exemptions, RecordEvent, RecordKind } from './events.ts';
import { type Finding, type FindingCount, type FindingName, Findings } from './findings.ts';
import { type Lag, type Lags, measureLags } from './lag.ts';
import { type Certainty, Ledger } from './ledger.ts';
import { PartitionOrder } from './partition-order.ts';
import { checkPolls } from './polls.ts';
import { Rules } from './rules.ts';
import { checkSends } from './sends.ts';
import { checkTorn } from './torn.ts';
import { checkValues } from './values.ts';

/** These exemptions are added to those recorded in the history. */
export interface RecordCheckOptions extends Exemptions {
  /** How many findings of each anomaly to keep with their evidence. Default 8. */
  readonly findingsMax?: number;
  /** The maximum lag of a poll, counted from when all faults were healed. Default: unlimited. */
  readonly lagMaxMs?: number;
}

export interface RecordCounts {
  readonly partitions: number;
  readonly processes: number;
  /** The number of values sent. The next three fields break it down by outcome. */
  readonly sent: number;
  readonly acknowledged: number;
  readonly failed: number;
  readonly unknown: number;
  /** The number of records that all polls returned. */
  readonly polled: number;
  /** The number of distinct values polled. */
  readonly distinct: number;
}

export interface RecordReport {
  readonly isGood: boolean;
  readonly counts: RecordCounts;
  readonly operations: Readonly<Record<RecordKind, Readonly<Record<Certainty, number>>>>;
  readonly anomalies: Readonly<Record<FindingName, FindingCount>>;
  /** A few examples of each anomaly. */
  readonly findings: readonly Finding[];
  readonly lags: Lags;
}

/** Throws INVALID_REQUEST for a malformed history, such as a response without a call or a value sent twice. */
export function checkRecords(history: Iterable<RecordEvent>, options: RecordCheckOptions = {}): RecordReport {
  const { findingsMax = 8, lagMaxMs = Number.POSITIVE_INFINITY } = options;
  const ledger = new Ledger();
  for (const event of history) ledger.add(event);
  const rules = new Rules(ledger, options);
  const findings = new Findings(findingsMax);
  const orders = ledger.partitions.map((partition) => new PartitionOrder(ledger, rules, partition));
  const context: CheckContext = { ledger, rules, findings, orders };
  checkValues(context);
  checkPolls(context);
  checkSends(context);
  checkCycles(context);
  checkTorn(context);
  const lags = measureLags(context);
  addLag(findings, lags.afterHealing, lagMaxMs);
  const anomalies = findings.counts();
  return {
    isGood: Object.values(anomalies).every(({ found }) => found === 0),
    counts: countRecords(ledger),
    operations: countOperations(ledger),
    anomalies,
    findings: findings.kept,
    lags,
  };
}

function addLag(findings: Findings, lag: Lag | undefined, lagMaxMs: number): void {
  if (lag === undefined || lag.lagMs <= lagMaxMs) return;
  const { lagMs, partition, process, offset, atMs } = lag;
  findings.add('worst-realtime-lag', false, () => ({
    text: `process ${process} was stuck at ${offset} of ${partition} for ${lagMs.toFixed(0)} ms after healing`,
    operations: [`the poll that began at ${atMs.toFixed(1)}`],
  }));
}

function countRecords(ledger: Ledger): RecordCounts {
  const { sent, values, operations, partitions, records } = ledger;
  const byCertainty = { ok: 0, fail: 0, info: 0, open: 0 };
  for (let row = 0; row < sent.length; row++) byCertainty[ledger.certaintyOf(values.sender.at(sent.at(row)))]++;
  const processes = new Set<number>();
  for (let operation = 0; operation < operations.process.length; operation++) {
    processes.add(operations.process.at(operation));
  }
  let distinct = 0;
  for (let value = 0; value < values.reader.length; value++) distinct += values.reader.at(value) === none ? 0 : 1;
  return {
    partitions: partitions.length,
    processes: processes.size,
    sent: sent.length,
    acknowledged: byCertainty.ok,
    failed: byCertainty.fail,
    unknown: byCertainty.info + byCertainty.open,
    polled: records.offset.length,
    distinct,
  };
}

function countOperations(ledger: Ledger): RecordReport['operations'] {
  const zero = (): Record<Certainty, number> => ({ ok: 0, fail: 0, info: 0, open: 0 });
  const counts = { send: zero(), poll: zero(), txn: zero(), assign: zero(), subscribe: zero() };
  for (let operation = 0; operation < ledger.operations.process.length; operation++) {
    counts[ledger.kindOf(operation)][ledger.certaintyOf(operation)]++;
  }
  return counts;
}
