/** A transaction coordinator's limits. */
export interface TransactionLimits {
  /** Transactional ids of one coordinator; new ones above it are LIMIT_EXCEEDED. Default 10,000. */
  readonly producersMax: number;
  /** Partitions and groups of one transaction; further ones are LIMIT_EXCEEDED. Default 10,000. */
  readonly partitionsMax: number;
  /** Of a producer that names no timeout. Default 60 s. */
  readonly timeoutMs: number;
  /** A longer timeout is INVALID_REQUEST. Default 15 min. */
  readonly timeoutMaxMs: number;
  /** A transactional id that is not used for so long is forgotten. Default 7 days. */
  readonly idleMaxMs: number;
}

export const defaultTransactionLimits: TransactionLimits = {
  producersMax: 10_000,
  partitionsMax: 10_000,
  timeoutMs: 60_000,
  timeoutMaxMs: 900_000,
  idleMaxMs: 7 * 24 * 3_600_000,
};
