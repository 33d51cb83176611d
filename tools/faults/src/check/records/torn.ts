/**
 * Finds torn transactions, of which a READ_COMMITTED reader saw some records and no reader saw the rest. Only
 * transactions whose producer does not know the outcome are examined, because `lost-write` and `G1a` cover the others.
 */
import type { CheckContext } from './context.ts';
import { describePoll, describeSend } from './describe.ts';
import type { Ledger } from './ledger.ts';
import type { Rules } from './rules.ts';

export function checkTorn({ ledger, rules, findings }: CheckContext): void {
  const { operations, values } = ledger;
  for (let operation = 0; operation < operations.kind.length; operation++) {
    const isUnknown = ledger.certaintyOf(operation) === 'info' || ledger.certaintyOf(operation) === 'open';
    if (ledger.kindOf(operation) !== 'txn' || !isUnknown) continue;
    const sent = sentIn(ledger, operation);
    const seen = sent.find((value) => values.isReadCommitted.at(value) === 1);
    const missing = sent.filter((value) => values.readOffset.at(value) < 0);
    if (seen === undefined || missing.length === 0) continue;
    const required = missing.find((value) => mustBeThere(ledger, rules, value));
    findings.add('torn-transaction', required === undefined, () => {
      const value = required as number;
      const focus = { partition: values.partition.at(seen), offset: values.readOffset.at(seen) };
      return {
        text: `${ledger.texts[seen]} of a transaction was polled, but ${ledger.texts[value]} never was`,
        operations: [
          describeSend(ledger, value),
          describeSend(ledger, seen),
          describePoll(ledger, { operation: values.reader.at(seen), ...focus }),
        ],
      };
    });
  }
}

function sentIn({ operations, sent }: Ledger, operation: number): readonly number[] {
  const first = operations.firstSent.at(operation);
  return Array.from({ length: operations.sentCount.at(operation) }, (_, position) => sent.at(first + position));
}

/** The value's offset is unknown, so it is required only if nothing can have been removed from the log. */
function mustBeThere(ledger: Ledger, rules: Rules, value: number): boolean {
  const partition = ledger.partitionOf(value);
  return rules.logStart(partition) === 0 && !rules.isCompacted(partition);
}
