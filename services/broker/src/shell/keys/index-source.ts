/** Lets a replica's key index read its log as a READ_COMMITTED fetch does, on the leader and on followers. */
import type { IndexSource, PartitionLog } from '@fleetmq/log';
import type { Clock, Offset } from '@fleetmq/shared';
import { readWhole } from '../fetch/whole-log.ts';
import type { Replica } from '../partitions/replica.ts';
import type { RemoteReader } from '../tiering/remote-reader.ts';

/** After this long, a read reports that it is waiting for the store. */
const storeWaitMs = 5_000;

export function indexSource(
  replica: Replica,
  log: PartitionLog,
  { remoteReader, clock }: { readonly remoteReader: RemoteReader; readonly clock: Clock },
): IndexSource {
  const call = { isCommittedOnly: true };
  const highWatermark = (): number => Math.min(replica.state.highWatermark, log.endOffset);
  return {
    log,
    startOffset: () => replica.startOffset,
    stableEnd: () => log.lastStableOffset(highWatermark()),
    highWatermark,
    async read(from, maxBytes) {
      const deadlineMs = clock.monotonicMs() + storeWaitMs;
      for (;;) {
        const request = { from: from as Offset, upTo: highWatermark() as Offset, maxBytes };
        const read = await readWhole(remoteReader, replica, request, call);
        if (read.error !== undefined) throw read.error;
        if (read.loading === undefined) return read;
        const attempts = [read.loading];
        await remoteReader.wait(() => attempts.pop(), deadlineMs);
      }
    },
  };
}
