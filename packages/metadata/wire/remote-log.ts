/** Converts the state of a remote log to and from `controller/remote_log.proto`. */
import { create } from '@bufbuild/protobuf';
import { type RemoteLogState, RemoteLogStateSchema } from '@fleetmq/gen/controller/remote_log';
import type { RemoteLog } from '@fleetmq/metadata';

export function remoteLogToProto(remote: RemoteLog): RemoteLogState {
  return create(RemoteLogStateSchema, {
    ...remote,
    revision: BigInt(remote.revision),
    startOffset: BigInt(remote.startOffset),
    endOffset: BigInt(remote.endOffset),
    startBytes: BigInt(remote.startBytes),
    endBytes: BigInt(remote.endBytes),
    peakTimeMs: BigInt(remote.peakTimeMs),
    spans: remote.spans.map(({ series, endOffset }) => ({ series, endOffset: BigInt(endOffset) })),
    transactions: remote.transactions.map(({ isAborted, ...producer }) => ({ ...producer, aborted: isAborted })),
  });
}

export function remoteLogFromProto(message: RemoteLogState): RemoteLog {
  return {
    revision: Number(message.revision),
    startOffset: Number(message.startOffset),
    endOffset: Number(message.endOffset),
    startBytes: Number(message.startBytes),
    endBytes: Number(message.endBytes),
    peakTimeMs: Number(message.peakTimeMs),
    lastEpoch: message.lastEpoch,
    uncleanEpoch: message.uncleanEpoch,
    store: message.store,
    spans: message.spans.map(({ series, endOffset }) => ({ series, endOffset: Number(endOffset) })),
    transactions: message.transactions.map(({ producerId, producerEpoch, aborted }) => {
      return { producerId, producerEpoch, isAborted: aborted };
    }),
  };
}
