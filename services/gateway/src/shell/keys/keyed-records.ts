/** Opens fetched batches for readers of keys. */
import { openBatch, singleRecordsOf } from '@fleetmq/record';
import { nodeCodecs } from '@fleetmq/record/codecs/node';
import { toLatin1 } from '@fleetmq/shared';
import type { KeyedRecord } from '../../domain/keys/block.ts';
import type { FetchedLog } from '../follow/log-reads.ts';

/** Decompresses one batch at a time. The results share no memory with the batches. */
export function* keyedRecordsIn({ batches, from }: FetchedLog): Generator<KeyedRecord> {
  for (const bytes of batches) {
    const batch = openBatch(bytes, { codecs: nodeCodecs });
    const { appendTimeMs } = batch.header;
    for (const { key, offset, frame, erasure } of singleRecordsOf(batch, from)) {
      const erased = erasure && { fromOffset: erasure.fromOffset, toOffset: erasure.toOffset };
      yield { key: key === undefined ? '' : toLatin1(key), offset, appendTimeMs, encoded: frame, erased };
    }
  }
}
