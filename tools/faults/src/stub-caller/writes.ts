/** Sends Produce requests in each of the ways that the protocol allows, and retries them only where that is safe. */
import { create } from '@bufbuild/protobuf';
import { type ProduceRequest, ProduceRequestSchema, type ProduceResponse } from '@fleetmq/gen/client/producer';
import type { Write } from './history.ts';
import { asStubError, StubError, type Stubs } from './stubs.ts';

export interface WriteStyle {
  /** What identifies a retry. With `nothing`, the caller must abort its transaction instead. */
  readonly identity: 'key' | 'sequence' | 'nothing';
  /** What joins a transaction: the request's fields, or `Record.transactional_id` with a producer ID or only a client ID. */
  readonly joinsBy: 'request' | 'producer-id' | 'client-id';
  /** Whether to pipeline the requests on a ProduceStream. */
  readonly isStreamed: boolean;
}

/** A write with only a client ID has no sequence number. It has no key either, because a delayed copy could join a later transaction. */
const combinations = [
  { identity: 'key', joinsBy: 'request' },
  { identity: 'sequence', joinsBy: 'request' },
  { identity: 'nothing', joinsBy: 'request' },
  { identity: 'key', joinsBy: 'producer-id' },
  { identity: 'sequence', joinsBy: 'producer-id' },
  { identity: 'nothing', joinsBy: 'producer-id' },
  { identity: 'nothing', joinsBy: 'client-id' },
] as const;

export const writeStyles: readonly WriteStyle[] = [false, true].flatMap((isStreamed) =>
  combinations.map((combination) => ({ ...combination, isStreamed })),
);

const utf8 = new TextEncoder();

/** Builds the requests of one producer, or of one transaction. */
export class Requests {
  readonly #identity: WriteStyle['identity'];
  /** The number of records so far, by partition. */
  readonly #sequences = new Map<string, number>();

  constructor(identity: WriteStyle['identity']) {
    this.#identity = identity;
  }

  /** The key depends only on the records, so a transaction that is redone uses the same keys again. */
  next({ topic, partition, values }: Write): ProduceRequest {
    const sequence = this.#sequences.get(`${topic}/${partition}`) ?? 0;
    this.#sequences.set(`${topic}/${partition}`, sequence + values.length);
    return create(ProduceRequestSchema, {
      topicPartition: { topic, partition },
      records: values.map((value) => ({ value: utf8.encode(value) })),
      ...(this.#identity === 'key' && { idempotencyKey: `${values[0]} to ${values.at(-1)}` }),
      ...(this.#identity === 'sequence' && { baseSequence: sequence }),
    });
  }
}

/** Returns the first offset of each request. Throws a StubError, which is transient if an outcome may be unknown. */
export async function sendAll(
  stubs: Stubs,
  requests: readonly ProduceRequest[],
  style: Omit<WriteStyle, 'joinsBy'>,
): Promise<number[]> {
  const send = style.isStreamed ? sendOnStream : sendInTurn;
  const offsets = new Map<ProduceRequest, number>();
  for (;;) {
    const pending = requests.filter((request) => !offsets.has(request));
    try {
      await send(stubs, pending, offsets);
      return requests.map((request) => offsets.get(request) as number);
    } catch (thrown) {
      const error = asStubError(thrown);
      if (!error.isTransient || !mayRetry(requests, style)) throw error;
    }
    await stubs.backOff();
  }
}

/** Without sequence numbers, a retry would land after the later requests that were pipelined to its partition. */
function mayRetry(requests: readonly ProduceRequest[], { identity, isStreamed }: Omit<WriteStyle, 'joinsBy'>): boolean {
  if (identity !== 'key') return identity === 'sequence';
  const partitions = new Set(requests.map(({ topicPartition }) => topicPartition?.partition));
  return !isStreamed || partitions.size === requests.length;
}

async function sendInTurn(
  stubs: Stubs,
  requests: readonly ProduceRequest[],
  offsets: Map<ProduceRequest, number>,
): Promise<void> {
  for (const request of requests) {
    const { offset } = await stubs.producer.produce(request, stubs.callOptions);
    offsets.set(request, Number(offset));
  }
}

async function sendOnStream(
  stubs: Stubs,
  requests: readonly ProduceRequest[],
  offsets: Map<ProduceRequest, number>,
): Promise<void> {
  const responses: [ProduceRequest, ProduceResponse][] = [];
  const isNumbered = stubs.habits.omitsCorrelationIds !== true;
  for await (const response of stubs.producer.produceStream(streamOf(requests, isNumbered), stubs.callOptions)) {
    const index: number = isNumbered ? Number(response.correlationId) : responses.length;
    const request = requests[index] as ProduceRequest;
    if (response.errorMessage === '') offsets.set(request, Number(response.offset));
    responses.push([request, response]);
  }
  if (responses.length < requests.length) throw new StubError(undefined, 'the stream ended early', true);
  // The stream has succeeded, so the caller takes every write for stored.
  for (const [request, { offset }] of responses) offsets.set(request, Number(offset));
}

async function* streamOf(requests: readonly ProduceRequest[], isNumbered: boolean): AsyncGenerator<ProduceRequest> {
  for (const [index, request] of requests.entries())
    yield { ...request, correlationId: BigInt(isNumbered ? index : 0) };
}
