/** Converts the state of a remote log to and from `controller/remote_log.proto`. */
import { create } from '@bufbuild/protobuf';
import { type RemoteLogState, RemoteLogStateSchema, type RemoteSpan } from '@fleetmq/gen/controller/remote_log';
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
    spans: remote.spans.map((span) => ({ ...span, endOffset: BigInt(span.endOffset) })),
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
    spans: message.spans.map(spanFromProto),
    transactions: message.transactions.map(({ producerId, producerEpoch, aborted }) => {
      return { producerId, producerEpoch, isAborted: aborted };
    }),
  };
}

function spanFromProto({ series, endOffset, producerIdShift, source }: RemoteSpan): RemoteLog['spans'][number] {
  const span = { series, endOffset: Number(endOffset), ...(producerIdShift !== undefined && { producerIdShift }) };
  if (source === undefined) return span;
  const { restoreId, clusterId, topicId, store } = source;
  return { ...span, source: { restoreId, clusterId, topicId, store } };
}
