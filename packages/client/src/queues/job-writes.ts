/**
 * Writes the start marker and the chunks of each run to its queue's stream topic.
 *
 * Invariant: a write resolves only if it and all earlier writes of its run are acknowledged.
 */
import type { RecordHeader } from '@fleetmq/record';
import { chunkIndexHeader, DomainError, ownerHeadersOf, streamKeyOf } from '@fleetmq/shared';
import { timerMsMax } from '../options/check-options.ts';
import type { ProducerDeps } from '../producer/deps.ts';
import type { Producer } from '../producer/producer.ts';
import { toClientError } from '../rpc/errors.ts';
import { encodeText, isBytes, type Serde } from '../values/serde.ts';
import { describeThrown } from '../values/thrown.ts';
import type { LeasedJob } from './poll-calls.ts';
import { WriteGatherer } from './write-gatherer.ts';

interface StreamOptions {
  /** Names the worker in messages. */
  readonly queue: string;
  readonly serde: Serde<unknown>;
  /** Aborts when the worker has ended. */
  readonly signal: AbortSignal;
  readonly onError: (error: DomainError) => void;
  /** Importing the class here would split a page's first download into more files. */
  readonly producerClass: typeof Producer;
}

interface RunPorts {
  /** A start marker has no value. */
  send(index: number, value: Uint8Array | null): Promise<void>;
  /** Throws if the chunk must not be written. */
  encode(chunk: unknown): Uint8Array;
  /** Called once, as soon as a write fails, even if earlier ones are still in flight. */
  onFailed(error: DomainError): void;
}

const bufferBytes = 16 * 1024 * 1024;
/** Retries that last this long are reported. */
const outageMs = 30_000;
/** A write that follows an acknowledgment this closely comes from a handler that was waiting for it. */
const awaitedWithinMs = 1;

/** Serves all runs of one worker with one producer. */
export class JobWriter {
  readonly #options: StreamOptions;
  readonly #deps: ProducerDeps;
  readonly #gatherer: WriteGatherer;
  #producer: Producer | undefined;
  #reportAtMs: number | undefined;

  constructor(options: StreamOptions, deps: ProducerDeps) {
    this.#options = options;
    this.#deps = deps;
    this.#gatherer = new WriteGatherer(deps.ports);
  }

  /** Writes a run's start marker. `assertHeld` throws once the lease is revoked. */
  start(job: LeasedJob, assertHeld: () => void, onFailed: RunPorts['onFailed']): RunWrites {
    const { serde, onError, signal } = this.#options;
    const encode = (chunk: unknown): Uint8Array => {
      assertHeld();
      return encodeChunk(serde, chunk);
    };
    const { clock } = this.#deps.ports;
    let writtenAtMs = Number.NEGATIVE_INFINITY;
    const send = async (index: number, value: Uint8Array | null): Promise<void> => {
      const isAwaited = clock.monotonicMs() - writtenAtMs < awaitedWithinMs;
      // The handler may reuse its buffer while the chunk is held.
      const copy = value && new Uint8Array(value);
      await this.#gatherer.add(() => this.#send(job, index, copy), isAwaited);
      writtenAtMs = clock.monotonicMs();
    };
    const writes = new RunWrites({ send, encode, onFailed });
    // A marker fails because of how the queue is set up, which the worker's operator has to learn of.
    writes.written.catch((error: DomainError) => signal.aborted || onError(error));
    return writes;
  }

  async #send(job: LeasedJob, index: number, value: Uint8Array | null): Promise<void> {
    const { queue, streamTopic: topic } = job;
    if (topic === undefined) throw noStreamTopic(queue);
    const headers: RecordHeader[] = [
      { key: chunkIndexHeader, value: encodeText(String(index)) },
      ...ownerHeadersOf(job),
    ];
    try {
      this.#producer ??= this.#createProducer();
      await this.#producer.send(topic, value, { key: streamKeyOf(job, job.run), headers });
    } catch (thrown) {
      throw writeFailure(queue, topic, toClientError(thrown));
    }
  }

  /** The producer retries for as long as its worker lives, because a job can still complete after any outage. */
  #createProducer(): Producer {
    const { onClosed, ports, ...deps } = this.#deps;
    const options = {
      bufferBytes,
      deliveryTimeoutMs: Math.floor(timerMsMax / 2),
      onRetry: ({ error }: { readonly error: DomainError }): void => this.#onRetry(error),
      onDelivery: (): void => {
        this.#reportAtMs = undefined;
      },
    };
    // A span for each chunk would swamp the job's trace.
    return new this.#options.producerClass(options, {
      ...deps,
      ports: { ...ports, tracing: undefined },
      disconnecting: this.#options.signal,
    });
  }

  #onRetry(cause: DomainError): void {
    const nowMs = this.#deps.ports.clock.monotonicMs();
    this.#reportAtMs ??= nowMs + outageMs;
    if (nowMs < this.#reportAtMs) return;
    this.#reportAtMs = nowMs + outageMs;
    const text = `the worker of queue ${this.#options.queue} keeps retrying a write to its stream topic: ${cause.message}`;
    this.#options.onError(new DomainError(cause.code, text, { retriable: true, cause }));
  }
}

export class RunWrites {
  readonly #ports: RunPorts;
  #written: Promise<void> = Promise.resolve();
  #nextIndex = 1;
  #hasFailed = false;
  #isEnded = false;
  /** The first half of a character that the last chunk has split. UTF-8 cannot hold it, so it becomes part of the next one. */
  #half = '';

  constructor(ports: RunPorts) {
    this.#ports = ports;
    this.#follow(ports.send(0, null));
  }

  /** Settles when all writes so far have, and rejects with the error of the first one that has failed. */
  get written(): Promise<void> {
    return this.#written;
  }

  /** The caller may ignore the promise. */
  write(chunk: unknown): Promise<void> {
    if (this.#isEnded) {
      const refused = Promise.reject(new DomainError('STALE_EPOCH', "the job's run has ended, so it cannot write"));
      refused.catch(() => undefined);
      return refused;
    }
    if (typeof chunk !== 'string') {
      this.#endText();
      return this.#append(chunk);
    }
    const text = this.#half + chunk;
    this.#half = /[\ud800-\udbff]/.test(text.slice(-1)) ? text.slice(-1) : '';
    return this.#append(text.slice(0, text.length - this.#half.length));
  }

  end(): void {
    this.#endText();
    this.#isEnded = true;
  }

  /** Half of a character must fail the run, and not be dropped. */
  #endText(): void {
    if (this.#half !== '') void this.#append(this.#half);
    this.#half = '';
  }

  #append(chunk: unknown): Promise<void> {
    if (this.#hasFailed) return this.#written;
    try {
      this.#follow(this.#ports.send(this.#nextIndex++, this.#ports.encode(chunk)));
    } catch (error) {
      this.#follow(Promise.reject(error));
      this.#fail(error);
    }
    return this.#written;
  }

  #fail(error: unknown): void {
    if (this.#hasFailed) return;
    this.#hasFailed = true;
    this.#ports.onFailed(toClientError(error));
  }

  #follow(sent: Promise<void>): void {
    const earlier = this.#written;
    sent.catch((error: unknown) => this.#fail(error));
    this.#written = Promise.allSettled([earlier, sent])
      .then(() => earlier)
      .then(() => sent);
    this.#written.catch(() => undefined);
  }
}

function encodeChunk(serde: Serde<unknown>, chunk: unknown): Uint8Array {
  try {
    if (chunk === undefined || chunk === null) throw new Error(`it is ${chunk}`);
    const bytes = serde.encode(chunk);
    if (!isBytes(bytes)) throw new Error('the codec did not return bytes');
    return bytes;
  } catch (cause) {
    const text = `job.write() cannot encode the chunk: ${describeThrown(cause)}`;
    throw new DomainError('INVALID_REQUEST', text, { cause });
  }
}

function noStreamTopic(queue: string): DomainError {
  const advice = `create a topic, and call admin.queues.configure('${queue}', { streamTopic }) with its name`;
  return new DomainError('INVALID_CONFIG', `job.write() needs a stream topic, and queue ${queue} has none: ${advice}`);
}

function writeFailure(queue: string, topic: string, cause: DomainError): DomainError {
  const advice: Partial<Record<DomainError['code'], string>> = {
    TOPIC_NOT_FOUND: '; create it with admin.topics.create()',
    UNAUTHORIZED: '; a worker needs WRITE on that topic',
  };
  const text = `cannot write to ${topic}, the stream topic of queue ${queue}: ${cause.message}${advice[cause.code] ?? ''}`;
  return new DomainError(cause.code, text, { cause });
}
