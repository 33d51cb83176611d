/** Reads a PullRequest and applies its defaults, and encodes a PullResponse. */

import { create } from '@bufbuild/protobuf';
import { OffsetBoundary, type StartPosition, StartPositionSchema } from '@fleetmq/gen/client/consumer';
import { PullResponseField } from '@fleetmq/gen/fields';
import { type PullRequest, PullRequestSchema, Start } from '@fleetmq/gen/fleetmq/v1/fleetmq';
import { durationFromProto } from '@fleetmq/metadata/wire';
import { type Checksum, WireWriter, writeBool } from '@fleetmq/shared';
import type { PullCursor } from '../../domain/messages/cursor.ts';
import { invalid } from '../../domain/messages/publish.ts';
import { decodeRequest } from '../decode-request.ts';
import type { FetchBounds } from '../fetch.ts';
import { decodePullCursor, encodePullCursor } from './cursor.ts';

export interface PullParams
  extends Pick<PullRequest, 'topic' | 'group' | 'leave' | 'extend' | 'asText' | 'clientId' | 'memberId'> {
  readonly cursor: PullCursor | undefined;
  /** Undefined means the earliest offset. */
  readonly start: StartPosition | undefined;
  readonly messagesMax: number;
  readonly bytesMax: number;
  readonly waitMs: number;
  readonly timeoutMs: number;
  /** Whether a retry of this call would add a second member, and the caller has not said how long it may be silent. */
  readonly mayStrandMember: boolean;
  /** The caller's IP address. */
  readonly clientHost: string;
}

export interface Pulled {
  /** Encoded entries of `PullResponse.messages`. */
  readonly pieces: readonly Uint8Array[];
  readonly cursor: PullCursor | undefined;
  readonly hasRejoined: boolean;
  readonly warnings: readonly string[];
}

const messages = { default: 100, max: 10_000 };
const timeout = { defaultMs: 30_000, minMs: 1_000, maxMs: 3_600_000 };
const waitDefaultMs = 5_000;
const warningsMax = 10;
const utf8 = new TextEncoder();

/** Throws INVALID_REQUEST. */
export function readPull(bytes: Uint8Array, bounds: FetchBounds, checksum: Checksum, clientHost = ''): PullParams {
  const request = decodeRequest(PullRequestSchema, bytes);
  const { topic, group, leave, extend, asText, clientId, maxMessages } = request;
  const cursor = request.cursor === '' ? undefined : decodePullCursor(request.cursor, checksum);
  if (extend && leave) throw invalid('set only one of extend and leave');
  if (extend && (group === '' || cursor === undefined))
    throw invalid('extend needs a group, and the cursor whose messages it keeps');
  const defaultMs = (extend && cursor?.timeoutMs) || timeout.defaultMs;
  const timeoutMs = Math.ceil(durationFromProto(request.processingTimeout, 'processing_timeout') || defaultMs);
  if (timeoutMs < timeout.minMs || timeoutMs > timeout.maxMs)
    throw invalid(`processing_timeout is ${timeoutMs} ms, expected 1 s to 1 hour`);
  if (maxMessages > messages.max) throw invalid(`max_messages is ${maxMessages}; the limit is ${messages.max}`);
  if (clientId !== '' && utf8.encode(clientId).length > 249) throw invalid('client_id is longer than 249 bytes');
  return {
    topic,
    group,
    leave,
    extend,
    clientHost,
    asText,
    clientId,
    memberId: group === '' ? '' : request.memberId,
    timeoutMs,
    mayStrandMember: cursor === undefined && request.memberId === '' && request.processingTimeout === undefined,
    cursor,
    start: startOf(request),
    messagesMax: maxMessages || messages.default,
    bytesMax: Math.min(bounds.bytesDefault, bounds.bytesMax),
    waitMs: Math.min(durationFromProto(request.wait, 'wait') ?? waitDefaultMs, bounds.waitMaxMs),
  };
}

function startOf({ start, startTime }: PullRequest): StartPosition | undefined {
  if (startTime !== undefined) {
    if (start !== Start.UNSPECIFIED) throw invalid('set only one of start and start_time');
    return create(StartPositionSchema, { position: { case: 'timestamp', value: startTime } });
  }
  if (start === Start.LATEST)
    return create(StartPositionSchema, { position: { case: 'boundary', value: OffsetBoundary.LATEST } });
  if (start === Start.UNSPECIFIED || start === Start.EARLIEST) return undefined;
  throw invalid(`start is ${start}, expected START_EARLIEST or START_LATEST`);
}

export function encodePulled({ pieces, cursor, hasRejoined, warnings }: Pulled, checksum: Checksum): Uint8Array[] {
  const writer = writeBool(WireWriter.transient(512), PullResponseField.rejoined, hasRejoined);
  if (cursor !== undefined) writer.textField(PullResponseField.cursor, encodePullCursor(cursor, checksum));
  for (const warning of warnings.slice(0, warningsMax)) writer.textField(PullResponseField.warnings, warning);
  if (warnings.length > warningsMax)
    writer.textField(PullResponseField.warnings, `and ${warnings.length - warningsMax} more warnings`);
  return [...pieces, writer.finish()];
}
