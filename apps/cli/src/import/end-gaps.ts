/**
 * Decides whether a log that returns nothing before its end really has no more records. Compaction can remove a log's last batches,
 * and some sources have offsets that no fetch returns. Quotas and slow tiered storage cause empty responses too, and must never
 * be taken for a gap, because its records would be lost.
 */
import type { CopiedRange } from '@fleetmq/kafka';
import { DomainError } from '@fleetmq/shared';
import type { KafkaSource, SourcePartition, SourceRecords } from './kafka-source.ts';

export interface StalledRead {
  readonly source: SourcePartition;
  /** The next offset to fetch. */
  readonly position: number;
  /** The offset up to which it wants to read. */
  readonly targetOffset: number;
  /** The latest timestamp that it has read, or 0. */
  readonly maxTimestampMs: number;
}

export function gapRange(fromOffset: number, toOffset: number): CopiedRange {
  return { fromOffset, toOffset, batches: [], digest: { recordCount: 0, checksum: 0 }, plainBytes: 0 };
}

/** Returns the reads for which neither Kafka's time index nor a fetch at either end of the rest finds a record. */
export async function findEndGaps<Read extends StalledRead>(
  kafka: Pick<KafkaSource, 'fetch' | 'offsetsAt'>,
  leaderId: number,
  reads: readonly Read[],
): Promise<Read[]> {
  const times = reads.map(({ source, maxTimestampMs }) => ({ ...source, timestamp: BigInt(maxTimestampMs + 1) }));
  const indexed = await kafka.offsetsAt(leaderId, times);
  const suspects = reads.filter(({ position, targetOffset }, index) => {
    const offset = indexed[index];
    return typeof offset === 'number' && (offset < position || offset >= targetOffset);
  });
  if (suspects.length === 0) return [];
  const lasts = suspects.map(({ source, targetOffset }) => ({ ...source, offset: targetOffset - 1 }));
  const firsts = suspects.map(({ source, position }) => ({ ...source, offset: position }));
  // One partition's records can crowd out another's, so only a response without any proves something.
  for (const wanted of [lasts, firsts]) {
    if (!(await kafka.fetch(leaderId, wanted)).every(isEmpty)) return [];
  }
  return suspects;
}

function isEmpty(fetched: SourceRecords | DomainError): boolean {
  return !(fetched instanceof DomainError) && !fetched.isThrottled && !fetched.records?.length;
}
