/** The context that every check receives. */
import type { Findings } from './findings.ts';
import type { Ledger } from './ledger.ts';
import type { PartitionOrder } from './partition-order.ts';
import type { Rules } from './rules.ts';

export interface CheckContext {
  readonly ledger: Ledger;
  readonly rules: Rules;
  readonly findings: Findings;
  /** Indexed by `Partition.index`. */
  readonly orders: readonly PartitionOrder[];
}
