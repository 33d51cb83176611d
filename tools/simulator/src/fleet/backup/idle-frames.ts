/** Decides which committed frames a complete restore point may lack, independently of the broker's own rule. */
import { barrierRecord, decodeGroupRecord, decodeTransactionRecord } from '@fleetmq/coordinator';
import { groupsTopic, isInternalTopic, transactionsTopic } from '@fleetmq/metadata';
import type { Frame, LedgerLog, LedgerRecord } from './ledger.ts';

/** Whether the frame has only barriers, changes of membership, repeated offsets or producers without a transaction. */
export function isIdleFrame(log: LedgerLog, { records }: Frame): boolean {
  return isInternalTopic(log.topic) && records.every((record) => isIdle(log, record));
}

function isIdle(log: LedgerLog, record: LedgerRecord): boolean {
  if (record.key?.join() === barrierRecord.key.join()) return true;
  if (record.key === undefined) return false;
  const stored = { key: record.key, value: record.value };
  if (log.topic === transactionsTopic) return decodeTransactionRecord(stored)?.value?.phase === 'idle';
  if (log.topic !== groupsTopic) return false;
  const { kind } = decodeGroupRecord(stored) ?? {};
  if (kind !== 'offset') return kind === 'member' || kind === 'group';
  const previous = log.frames
    .flatMap(({ records }) => records)
    .findLast(({ offset, key }) => offset < record.offset && key?.join() === record.key?.join());
  return previous !== undefined && committedBy(previous) === committedBy(record);
}

function committedBy({ key, value }: LedgerRecord): string | undefined {
  const record = key && decodeGroupRecord({ key, value });
  const committed = record?.kind === 'offset' ? record.value : undefined;
  return committed && `${committed.topicId} ${committed.offset} ${committed.metadata}`;
}
