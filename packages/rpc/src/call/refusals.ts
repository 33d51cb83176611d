/**
 * Decides when a write that was refused fails its call. Generated stubs raise only a call's status, so a caller could overlook an
 * `error_code` in a successful response, and commit the rest of its transaction. Gateways and the brokers' client listeners
 * therefore turn refusals into a status, unless the request has `inline_errors`. Nodes read every result, and get them inline.
 *
 * Invariant: without `inline_errors`, a write that belongs to a transaction gets a response only if it was stored.
 */
import { fromBinary } from '@bufbuild/protobuf';
import { type Duration, durationMs } from '@bufbuild/protobuf/wkt';
import type { CommitOffsetsRequest, OffsetResult } from '@fleetmq/gen/client/consumer';
import { ProduceBatchResponseSchema, ProduceResponseSchema } from '@fleetmq/gen/client/producer';
import {
  ProduceBatchRequestField,
  ProducePartitionDataField,
  ProduceRequestField,
  RecordBatchField,
  RecordField,
} from '@fleetmq/gen/fields';
import {
  concatBytes,
  DomainError,
  errorName,
  errorNumber,
  isDomainError,
  type ProduceSummary,
  produceResponses,
  readBool,
  readBytes,
  readMessage,
  visitFields,
  WireReader,
} from '@fleetmq/shared';

/** A response, or its result for one partition. */
interface Result {
  readonly errorCode: number;
  readonly errorMessage: string;
  readonly retriable?: boolean;
  readonly retryAfter?: Duration | undefined;
  readonly leaderHint?: string | undefined;
}

const entriesMax = 10_000;

interface Request {
  readonly inlineErrors: boolean;
}

/** Throws the error of an encoded ProduceResponse. */
export function assertProduced(request: Request, response: Uint8Array): void {
  if (request.inlineErrors || produceResponses.read(response).code === 'OK') return;
  throw errorOf(fromBinary(ProduceResponseSchema, response));
}

/** Throws the error of an encoded AppendResponse. A conflict is the result of the condition, and has its `next_offset`. */
export function assertAppended(request: Request, response: Uint8Array): void {
  if (produceResponses.read(response).code !== 'OFFSET_CONFLICT') assertProduced(request, response);
}

/** Throws the error of a refused partition, for a call that can be repeated whole. */
export function assertAccepted(request: Request, results: readonly Result[]): void {
  const refusal = request.inlineErrors ? undefined : results.reduce(firstRefusal, undefined);
  if (refusal !== undefined) throw errorOf({ ...refusal, leaderHint: results.length === 1 ? refusal.leaderHint : '' });
}

/** Throws the error of a refused offset. A caller that names a topic ID loses nothing if that topic has been deleted. */
export function assertCommitted(request: CommitOffsetsRequest, results: readonly OffsetResult[]): void {
  const isObsolete = ({ errorCode }: OffsetResult, index: number): boolean =>
    errorCode === errorNumber('TOPIC_NOT_FOUND') && Boolean(request.offsets[index]?.topicId);
  const relevant = results.filter((result, index) => !isObsolete(result, index));
  // The coordinator has decided, and a retry would get the same result.
  assertAccepted(
    request,
    relevant.map((result) => ({ ...result, retriable: false })),
  );
}

/** Checks one ProduceBatch. Create it before the request's memory is released. */
export class BatchRefusals {
  #inlineErrors = false;
  #hasTransaction = false;

  /** Throws INVALID_REQUEST if the request is malformed. */
  constructor(request: Uint8Array) {
    const entries: Uint8Array[] = [];
    visitFields(new WireReader(request), (field, reader) => {
      if (field === ProduceBatchRequestField.inlineErrors) this.#inlineErrors = readBool(reader, 'inline_errors');
      else if (field === ProduceBatchRequestField.transactionalId)
        this.#hasTransaction = readBytes(reader, 'transactional_id').length > 0;
      // A request with more entries is refused anyway.
      else if (field === ProduceBatchRequestField.partitions && entries.length < entriesMax)
        entries.push(readBytes(reader, 'partitions'));
    });
    if (this.#inlineErrors || entries.length < 2) return;
    const path = [ProducePartitionDataField.batch, RecordBatchField.records, RecordField.transactionalId];
    this.#hasTransaction ||= entries.some((entry) => hasField(entry, path));
  }

  /** Outside a transaction, batches with different outcomes keep their results, because a retry would store some of them twice. */
  assertStored(response: readonly Uint8Array[]): void {
    if (this.#inlineErrors) return;
    const { partitions } = fromBinary(ProduceBatchResponseSchema, concatBytes(response));
    const isUniform = partitions.every(({ errorCode }) => errorCode === partitions[0]?.errorCode);
    if (this.#hasTransaction || isUniform) assertAccepted({ inlineErrors: false }, partitions);
  }
}

/**
 * Checks one ProduceStream. In a transaction, a refusal ends it in place of the response. Any other stream continues, because
 * its requests are independent, and fails only at its end.
 */
export class StreamRefusals {
  #isChecked = false;
  #hasTransaction = false;
  #refusal: Result | undefined;
  #endsStream = false;

  /** Whether the stream must accept no more requests, and end once all that it has accepted are settled. */
  get endsStream(): boolean {
    return this.#endsStream;
  }

  /** The status of the stream, if a request was refused. A leader hint would not say which partition it is for. */
  get error(): DomainError | undefined {
    return this.#refusal && errorOf({ ...this.#refusal, leaderHint: '' });
  }

  noteRequest(
    request: Uint8Array,
    summary: Pick<ProduceSummary, 'inlineErrors' | 'transactional' | 'transactionalId'>,
  ): void {
    if (summary.inlineErrors) return;
    this.#isChecked = true;
    this.#hasTransaction ||=
      summary.transactional ||
      summary.transactionalId !== '' ||
      hasField(request, [ProduceRequestField.records, RecordField.transactionalId]) ||
      hasField(request, [ProduceRequestField.batch, RecordBatchField.records, RecordField.transactionalId]);
  }

  /** Takes an encoded ProduceResponse that has an error. */
  noteRefusal(response: Uint8Array): void {
    if (!this.#isChecked) return;
    // A refusal from before the first transaction has had its response.
    const known = this.#endsStream === this.#hasTransaction ? this.#refusal : undefined;
    this.#refusal = firstRefusal(known, fromBinary(ProduceResponseSchema, response));
    this.#endsStream = this.#hasTransaction;
  }
}

/** A retriable refusal goes first, because it may be the cause of the others, and its outcome may be unknown. */
function firstRefusal(known: Result | undefined, next: Result): Result | undefined {
  if (next.errorCode === 0) return known;
  return known === undefined || (next.retriable && !known.retriable) ? next : known;
}

function errorOf({ errorCode, errorMessage, retriable, retryAfter, leaderHint }: Result): DomainError {
  return new DomainError(errorName(errorCode), errorMessage, {
    ...(retriable !== undefined && { retriable }),
    ...(retryAfter && { retryAfterMs: durationMs(retryAfter) }),
    ...(leaderHint && { leaderHint }),
  });
}

/** Whether the message has a non-empty field at this path of field numbers. A malformed one may, and is refused later. */
function hasField(message: Uint8Array, path: readonly number[]): boolean {
  try {
    return findField(new WireReader(message), path, 0);
  } catch (error) {
    if (!isDomainError(error)) throw error;
    return true;
  }
}

function findField(reader: WireReader, path: readonly number[], depth: number): boolean {
  if (depth === path.length) return !reader.done;
  while (!reader.done) {
    if (reader.next() !== path[depth]) reader.skip(reader.wireType);
    else if (findField(readMessage(reader, 'records'), path, depth + 1)) return true;
  }
  return false;
}
