/** Runs LoadChunk and BulkLoad. A fault in the input goes into the response, together with the load's progress. */

import { type BulkLoadRequest, BulkLoadRequestSchema, type LoadChunkRequest } from '@fleetmq/gen/streaming/stream';
import type { RawContext } from '@fleetmq/rpc';
import { isThrottled } from '@fleetmq/security/gate';
import {
  afterRunning,
  type Checksum,
  type Clock,
  concatBytes,
  DomainError,
  gather,
  pause,
  type Timer,
  type Timers,
} from '@fleetmq/shared';
import type { Chunk } from '../../domain/load/input.ts';
import { InputFault, invalid } from '../../domain/load/rows.ts';
import { decodeRequest } from '../../wire/decode-request.ts';
import { chunkBytesMax, chunkFromProto, encodeLoadResponse, specFromProto } from '../../wire/load.ts';
import type { Loads } from './loads.ts';
import type { LoadCall, LoadSession } from './session.ts';

export interface LoadCallDeps {
  readonly loads: Loads;
  readonly checksum: Checksum;
  readonly clock: Clock;
  readonly timers: Timers;
  readonly idleMs: number;
}

/** Each write costs two checkpoints, so the small chunks of a stream wait this long to share one. */
const lingerMs = 20;
/** Some gRPC libraries close a stream just before they cancel it, which must not complete a row that was cut off. */
const cancelGraceMs = 200;

export async function loadChunk(
  { loads, checksum }: LoadCallDeps,
  { header, chunk, last }: LoadChunkRequest,
  context: RawContext,
): Promise<Uint8Array> {
  const call = { spec: specFromProto(header), context };
  const isQuery = !last && !chunk?.data.length;
  using lease = await loads.open(call, !isQuery);
  const { session } = lease;
  return await respond(session, call, async () => {
    if (isQuery) return await session.query(call.spec);
    if (chunk === undefined && session.input.end === 0) {
      throw new InputFault('OFFSET_OUT_OF_RANGE', 'this gateway has no earlier chunk: continue from position');
    }
    // The session is kept if the chunk was corrupted in transit, so that the caller can simply resend it.
    lease.isKept = session.input.bytes.length > 0;
    const checked = chunk === undefined ? endOf(session) : chunkFromProto(chunk, checksum);
    lease.isKept = false;
    await session.push(call, checked, last);
    lease.isKept = !last;
  });
}

export async function bulkLoad(
  deps: LoadCallDeps,
  requests: AsyncIterable<Uint8Array>,
  context: RawContext,
): Promise<Uint8Array> {
  await using groups = requestGroups(deps, requests, context);
  const [first, ...rest] = (await groups.next()).value ?? [];
  const call = { spec: specFromProto(first?.part.case === 'header' ? first.part.value : undefined), context };
  using lease = await deps.loads.open(call, false);
  const { session } = lease;
  return await respond(session, call, async () => {
    await session.query(call.spec);
    let hasChunks = false;
    const push = async (group: readonly BulkLoadRequest[]): Promise<void> => {
      for (const chunk of joinChunks(group, deps.checksum)) {
        await session.push(call, chunk, false);
        hasChunks = true;
      }
    };
    await push(rest);
    for await (const group of groups) await push(group);
    if (session.input.bytes.length > 0) await pause(deps.timers, cancelGraceMs, context.signal);
    context.signal.throwIfAborted();
    if (hasChunks) await session.push(call, endOf(session), true);
  });
}

async function respond(session: LoadSession, { spec }: LoadCall, run: () => Promise<void>): Promise<Uint8Array> {
  try {
    await run();
    return encodeLoadResponse(spec, session.checkpoint);
  } catch (error) {
    if (!(error instanceof InputFault)) throw error;
    await session.refresh();
    return encodeLoadResponse(spec, session.checkpoint, error);
  }
}

function endOf({ input }: LoadSession): Chunk {
  return { position: input.end, data: new Uint8Array(0), prefixCrc: undefined };
}

/** Throws when the stream is idle for too long, when its credentials end, and when the gateway shuts down. */
async function* requestGroups(
  { clock, timers, idleMs }: LoadCallDeps,
  requests: AsyncIterable<Uint8Array>,
  context: RawContext,
): AsyncGenerator<BulkLoadRequest[], undefined> {
  const idle = new AbortController();
  const timeout = new DomainError('TIMEOUT', `the stream was silent for ${idleMs} ms (see load.idle-ms)`);
  const watch = (): Timer =>
    afterRunning({ clock, timers }, idleMs, () => {
      // The stream is not idle if a request has arrived and is being throttled by a quota.
      if (isThrottled(context)) timer = watch();
      else idle.abort(timeout);
    });
  const groups = gather(requests, {
    // Even an empty request takes memory.
    sizeOf: (request) => request.length + 256,
    isFull: (size) => size >= chunkBytesMax,
    lingerMs,
    timers,
    signal: AbortSignal.any([idle.signal, context.signal, context.draining]),
  });
  let timer = watch();
  try {
    for await (const group of groups) {
      timer.cancel();
      yield group.map((request) => decodeRequest(BulkLoadRequestSchema, request));
      timer = watch();
    }
  } finally {
    timer.cancel();
  }
}

/** Joins adjacent chunks. The chunks before an invalid request are still yielded. */
function* joinChunks(requests: readonly BulkLoadRequest[], checksum: Checksum): Generator<Chunk> {
  let run: Chunk[] = [];
  function* flush(): Generator<Chunk> {
    if (run[0] !== undefined) yield { ...run[0], data: concatBytes(run.map(({ data }) => data)) };
    run = [];
  }
  try {
    for (const { part } of requests) {
      if (part.case !== 'chunk') throw invalid('every request after the header must be a chunk');
      const chunk = chunkFromProto(part.value, checksum);
      const previous = run.at(-1);
      if (previous !== undefined && previous.position + previous.data.length !== chunk.position) yield* flush();
      run.push(chunk);
    }
  } catch (error) {
    yield* flush();
    throw error;
  }
  yield* flush();
}
