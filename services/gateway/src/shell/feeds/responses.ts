/** Wraps the responses of the calls on an OpenFeeds stream without copying them. */

import { toBinary } from '@bufbuild/protobuf';
import { FetchResponseSchema } from '@fleetmq/gen/client/consumer';
import { ErrorResponseSchema } from '@fleetmq/gen/common/errors';
import { messageLength, type RawMessage, toErrorResponse } from '@fleetmq/rpc';
import { piecesOf } from '@fleetmq/rpc/internal';
import { concatBytes, type DomainError, visitFields, WireReader, WireWriter } from '@fleetmq/shared';

/** The most that `encodeFeedMessage` adds to a response. */
export const feedOverheadBytes = 16;
/** Even the heartbeat of a thousand partitions is smaller. */
const heartbeatBytesMax = 512 * 1024;

export function encodeFeedMessage(id: number, message: RawMessage): RawMessage {
  const head = WireWriter.transient(32).varintField(1, id).bytesHeader(2, messageLength(message));
  const pieces = [head.finish(), ...piecesOf(message)];
  return 'release' in message ? { pieces, release: () => message.release() } : pieces;
}

export function encodeFeedEnd(id: number, error?: DomainError): RawMessage {
  const writer = new WireWriter(32).varintField(1, id).varintField(3, 1);
  if (error !== undefined) writer.bytesField(4, toBinary(ErrorResponseSchema, toErrorResponse(error)));
  return writer.finish();
}

/** Whether a FetchResponse is a heartbeat. Those of SubscribeKeys may have partitions too, but only they have the count. */
export function isHeartbeat(response: RawMessage): boolean {
  if (messageLength(response) > heartbeatBytesMax) return false;
  const { cursor, partitionCount } = FetchResponseSchema.field;
  const fields = new Set<number>();
  visitFields(new WireReader(concatBytes(piecesOf(response))), (field) => void fields.add(field));
  fields.delete(cursor.number);
  return fields.size === 0 || fields.has(partitionCount.number);
}
