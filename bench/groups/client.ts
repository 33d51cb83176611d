/** The group and transaction operations that each system's client implements for this suite. */

/**
 * `plain` does not deduplicate, `idempotent` prevents duplicates and reordering, and `transactional` adds transactions.
 */
export type ProduceMode = 'plain' | 'idempotent' | 'transactional';

export interface ProduceJob {
  readonly topic: string;
  readonly mode: ProduceMode;
  readonly values: readonly Buffer[];
  readonly count: number;
}

export interface GroupClient extends AsyncDisposable {
  createTopic(topic: string, partitions: number): Promise<void>;
  /** Returns a function that writes its values to the first partition in one transaction. */
  openTransactions(topic: string): Promise<(values: readonly Buffer[]) => Promise<void>>;
  /** Resolves when all records are acknowledged and any transactions, of `transactionRecords` each, are committed. */
  produce(job: ProduceJob): Promise<void>;
  /** Returns a function that commits an offset of the first partition, as the only member of a group. */
  openCommits(topic: string): Promise<(offset: number) => Promise<void>>;
  /** Returns a function that writes one small record to each partition. */
  openTicks(topic: string, partitions: number): Promise<() => Promise<void>>;
  /** Joins the topic's group and calls `see` for each record. Disposing of the result leaves the group. */
  join(topic: string, see: (partition: number) => void): Promise<AsyncDisposable>;
}

export const transactionRecords = 10_000;

export type GroupClientSpec =
  | { readonly kind: 'fleetmq'; readonly gateway: string; readonly brokers: readonly string[] }
  | { readonly kind: 'kafka'; readonly brokers: readonly string[]; readonly modules: string };
