/** Serves a call of a session of shared waits, for ShareWaits and ShareReads, whose responses are encoded alike. */
import { create, toBinary } from '@bufbuild/protobuf';
import { ShareWaitsResponseSchema, type Wait, type WaitCall } from '@fleetmq/gen/client/queue';
import type { RawContext } from '@fleetmq/rpc';
import { encodeSubject } from '@fleetmq/security';
import { rightsOf } from '@fleetmq/security/gate';
import { DomainError, waitsPerCallMax } from '@fleetmq/shared';
import type { SharedWait, SharedWaits } from '../shell/queues/shared-waits.ts';

const sessionIdLengthMax = 200;

export async function serveWaits(
  sessions: SharedWaits,
  { message, maxWaitMs }: { readonly message: WaitCall | undefined; readonly maxWaitMs: number },
  call: RawContext,
  waitOf: (request: Wait['request']) => SharedWait,
): Promise<Uint8Array> {
  const { sessionId = '', sequence = 0, waits = [], cancelledIds = [] } = message ?? {};
  if (sessionId === '' || sessionId.length > sessionIdLengthMax || sequence === 0) {
    const text = `call needs a session_id of 1 to ${sessionIdLengthMax} characters, and a sequence above 0`;
    throw new DomainError('INVALID_REQUEST', text);
  }
  if (Math.max(waits.length, cancelledIds.length) > waitsPerCallMax)
    throw new DomainError('INVALID_REQUEST', `a call can begin ${waitsPerCallMax} waits, and cancel as many`);
  // No other caller can collect a session's responses. Its own address may vary behind proxies.
  const subject = rightsOf(call).restriction?.subject;
  const owner = subject === undefined ? '' : encodeSubject({ ...subject, host: '' });
  const ended = await sessions.serve({
    sessionId: `${owner}\n${sessionId}`,
    sequence,
    waits: waits.map(({ id, request }) => ({ id, request: waitOf(request) })),
    cancelledIds,
    maxWaitMs,
    signal: call.signal,
    draining: call.draining,
  });
  return toBinary(ShareWaitsResponseSchema, create(ShareWaitsResponseSchema, { ended }));
}
