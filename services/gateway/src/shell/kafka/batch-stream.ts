/** Writes a Kafka connection's batches on one ProduceStream, which keeps them in order per partition across failovers. */

import { fromBinary } from '@bufbuild/protobuf';
import { ProduceResponseSchema, ProducerService } from '@fleetmq/gen/client/producer';
import { ProduceRequestField, ProduceResponseField } from '@fleetmq/gen/fields';
import {
  concatBytes,
  DomainError,
  type ErrorName,
  encodeMs,
  InvalidRecords,
  readErrorCode,
  readErrorMessage,
  readUint53,
  type Timer,
  type TopicPartitionName,
  transcodedHeader,
  visitFields,
  WireReader,
  WireWriter,
  whenAborted,
  writeText,
  writeTopicPartition,
} from '@fleetmq/shared';
import { produceStream } from '../produce/produce-stream.ts';
import type { KafkaSession } from './session.ts';

export interface BatchWrite extends TopicPartitionName {
  /** An encoded RecordBatch. */
  readonly batch: Uint8Array;
  readonly producerId: bigint;
  /** See `ProduceRequest.resumes_sequence`. */
  readonly resumesSequence: boolean;
  readonly transactionalId: string;
  /** An AcknowledgmentLevel. */
  readonly acks: number;
  readonly timeoutMs: number;
}

/** Where and when the batch was appended, or why it failed. */
export type WriteResult =
  { readonly offset: number; readonly appendTimeMs: number; readonly logStartOffset: number } | DomainError;

/** The stream outlives its connection by this long, because a client with acks=0 may close that right after its last request. */
const lingerMs = 5_000;

export class BatchStream {
  /** False once the stream has ended, as it does when a broker refuses it. */
  isOpen = true;
  readonly #inFlight = new Map<number, (result: WriteResult) => void>();
  readonly #cancellation = new AbortController();
  #nextId = 1;
  /** Set while the stream waits for a request. */
  #offer: ((next: IteratorResult<Uint8Array>) => void) | undefined;
  #onRoom: (() => void) | undefined;

  constructor(session: KafkaSession) {
    const { upstreams, config, ports } = session.node;
    const context = session.admit(ProducerService.method.produceStream, undefined, {
      signal: this.#cancellation.signal,
    });
    const next = (): Promise<IteratorResult<Uint8Array>> =>
      new Promise((resolve) => {
        this.#offer = resolve;
        if (this.isOpen) this.#onRoom?.();
        else this.close();
      });
    // The connection applies these limits. The window also holds the batches that have timed out early.
    const window = { requestsMax: 3 * config.limits['stream-requests'], bytesMax: 3 * config.limits['stream-bytes'] };
    const requests = { [Symbol.asyncIterator]: () => ({ next }) };
    let linger: Timer | undefined;
    const startLinger = (): void => {
      linger ??= ports.timers.after(lingerMs, () => this.cancel());
    };
    const stopListening = whenAborted(session.socket.closed, startLinger);
    if (session.socket.closed.aborted) startLinger();
    const responses = produceStream(upstreams, requests, context, window, ports.random, { [transcodedHeader]: '1' });
    void this.#readResponses(responses).finally(() => {
      stopListening();
      linger?.cancel();
    });
  }

  get isIdle(): boolean {
    return this.#inFlight.size === 0 && this.#offer !== undefined;
  }

  /** Resolves once the stream has accepted the batch. Await that before the next call. */
  async write(write: BatchWrite): Promise<{ readonly result: Promise<WriteResult> }> {
    while (this.isOpen && this.#offer === undefined) {
      await new Promise<void>((resolve) => {
        this.#onRoom = resolve;
      });
    }
    const offer = this.#offer;
    if (!this.isOpen || offer === undefined) return { result: Promise.resolve(interrupted()) };
    const id = this.#nextId++;
    this.#offer = undefined;
    offer({ value: encodeRequest(write, id) });
    return { result: new Promise((resolve) => this.#inFlight.set(id, resolve)) };
  }

  /** The batches in flight still get their results. */
  close(): void {
    this.isOpen = false;
    this.#offer?.({ done: true, value: undefined });
    this.#onRoom?.();
  }

  /** The batches in flight fail with an unknown outcome. */
  cancel(): void {
    this.#cancellation.abort();
  }

  /** Rejects only if there is a bug. */
  async #readResponses(responses: AsyncIterable<Uint8Array>): Promise<void> {
    try {
      for await (const response of responses) {
        const { id, result } = decodeResponse(response);
        this.#inFlight.get(id)?.(result);
        this.#inFlight.delete(id);
      }
    } catch (error) {
      if (!(error instanceof DomainError)) throw error;
    } finally {
      this.close();
      for (const resolve of this.#inFlight.values()) resolve(interrupted());
    }
  }
}

function interrupted(): DomainError {
  return new DomainError('TIMEOUT', 'the stream to the brokers ended before the batch was acknowledged');
}

/** Encodes a ProduceRequest. */
function encodeRequest(write: BatchWrite, id: number): Uint8Array {
  const writer = WireWriter.transient(160);
  writeTopicPartition(writer, ProduceRequestField.topicPartition, write);
  writer.presentVarintField(ProduceRequestField.acks, write.acks);
  writer.varintField(ProduceRequestField.inlineErrors, 1);
  writer.bytesField(ProduceRequestField.timeout, encodeMs(write.timeoutMs));
  writer.varintField(ProduceRequestField.correlationId, id);
  writer.varint64Field(ProduceRequestField.producerId, write.producerId);
  writer.varintField(ProduceRequestField.resumesSequence, Number(write.resumesSequence));
  writeText(writer, ProduceRequestField.transactionalId, write.transactionalId);
  writer.bytesHeader(ProduceRequestField.batch, write.batch.length);
  return concatBytes([writer.finish(), write.batch]);
}

function decodeResponse(response: Uint8Array): { readonly id: number; readonly result: WriteResult } {
  let code: ErrorName | undefined;
  let message = '';
  let offset = 0;
  let appendTimeMs = 0;
  let logStartOffset = 0;
  let id = 0;
  visitFields(new WireReader(response), (field, reader) => {
    if (field === ProduceResponseField.errorCode) code = readErrorCode(reader);
    else if (field === ProduceResponseField.errorMessage) message = readErrorMessage(reader);
    else if (field === ProduceResponseField.offset) offset = readUint53(reader, 'offset');
    else if (field === ProduceResponseField.logAppendTime) appendTimeMs = readUint53(reader, 'log_append_time');
    else if (field === ProduceResponseField.correlationId) id = readUint53(reader, 'correlation_id');
    else if (field === ProduceResponseField.logStartOffset) logStartOffset = readUint53(reader, 'log_start_offset');
  });
  if (code === 'SCHEMA_VIOLATION') {
    return { id, result: new InvalidRecords(message, fromBinary(ProduceResponseSchema, response).recordErrors) };
  }
  return { id, result: code === undefined ? { offset, appendTimeMs, logStartOffset } : new DomainError(code, message) };
}
