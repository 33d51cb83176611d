/** Wraps the responses of the calls on an OpenFeeds stream without copying them. */

import { toBinary } from '@bufbuild/protobuf';
import { ErrorResponseSchema } from '@fleetmq/gen/common/errors';
import { FetchResponseField, OpenFeedsResponseField } from '@fleetmq/gen/fields';
import { messageLength, piecesOf, type RawMessage, toErrorResponse } from '@fleetmq/rpc';
import { concatBytes, type DomainError, visitFields, WireReader, WireWriter } from '@fleetmq/shared';

/** The most that `encodeFeedMessage` adds to a response. */
export const feedOverheadBytes = 16;
/** Even the heartbeat of a thousand partitions is smaller. */
const heartbeatBytesMax = 512 * 1024;

export function encodeFeedMessage(id: number, message: RawMessage): RawMessage {
  const head = WireWriter.transient(32);
  head.varintField(OpenFeedsResponseField.id, id);
  head.bytesHeader(OpenFeedsResponseField.message, messageLength(message));
  const pieces = [head.finish(), ...piecesOf(message)];
  return 'release' in message ? { pieces, release: () => message.release() } : pieces;
}

export function encodeFeedEnd(id: number, error?: DomainError): RawMessage {
  const writer = new WireWriter(32);
  writer.varintField(OpenFeedsResponseField.id, id);
  writer.varintField(OpenFeedsResponseField.ended, 1);
  if (error !== undefined)
    writer.bytesField(OpenFeedsResponseField.error, toBinary(ErrorResponseSchema, toErrorResponse(error)));
  return writer.finish();
}

/** Whether a FetchResponse is a heartbeat. Those of SubscribeKeys may have partitions too, but only they have the count. */
export function isHeartbeat(response: RawMessage): boolean {
  if (messageLength(response) > heartbeatBytesMax) return false;
  const { cursor, partitionCount } = FetchResponseField;
  const fields = new Set<number>();
  visitFields(new WireReader(concatBytes(piecesOf(response))), (field) => void fields.add(field));
  fields.delete(cursor);
  return fields.size === 0 || fields.has(partitionCount);
}
