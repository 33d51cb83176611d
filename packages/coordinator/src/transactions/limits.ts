/** A transaction coordinator's limits. */
export interface TransactionLimits {
  /** The maximum number of transactional IDs per coordinator. A further one evicts an idle one. Default 10,000. */
  readonly producersMax: number;
  /** The maximum number of partitions and groups per transaction. Further ones get LIMIT_EXCEEDED. Default 10,000. */
  readonly partitionsMax: number;
  /** The transaction timeout of a producer that does not request one. Default 60 s. */
  readonly timeoutMs: number;
  /** Requesting a longer timeout fails with INVALID_REQUEST. Default 15 min. */
  readonly timeoutMaxMs: number;
  /** A transactional ID expires when it has been unused for this long. Default 7 days. */
  readonly idleMaxMs: number;
}

export const defaultTransactionLimits: TransactionLimits = {
  producersMax: 10_000,
  partitionsMax: 10_000,
  timeoutMs: 60_000,
  timeoutMaxMs: 900_000,
  idleMaxMs: 7 * 24 * 3_600_000,
};
