/** A transaction coordinator with its log, for tests. */
import { StoredLog } from '../../testing/stored-log.ts';
import { TransactionCoordinator } from '../coordinator.ts';
import { defaultTransactionLimits, type TransactionLimits } from '../limits.ts';
import { decodeTransactionRecord, encodeTransactionRecord } from '../record-codec.ts';
import type { TransactionRecord } from '../values.ts';

export function storedTransactions(
  limits: Partial<TransactionLimits> = {},
): StoredLog<TransactionCoordinator, TransactionRecord> {
  return new StoredLog({
    create: () => new TransactionCoordinator({ ...defaultTransactionLimits, ...limits }),
    encode: encodeTransactionRecord,
    decode: decodeTransactionRecord,
    stateOf: (coordinator) => coordinator.producers,
  });
}
