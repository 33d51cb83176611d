/**
 * Splits and merges multi-partition calls as bytes. A request is split into its entries and its common fields and
 * reassembled for each leader, and the responses are merged in request order. Nothing is copied: the pieces are views
 * of the original messages.
 *
 * Invariants: joining the parts of a request gives an equivalent message, apart from fields that the caller chose to
 * drop, and each entry has exactly one result.
 */
import {
  FetchPartitionField,
  FetchPartitionResponseField,
  FetchRequestField,
  FetchResponseField,
  ListOffsetsPartitionResponseField,
  ListOffsetsRequestField,
  ListOffsetsResponseField,
  ProduceBatchRequestField,
  ProduceBatchResponseField,
  ProducePartitionDataField,
  ProducePartitionResponseField,
} from '@fleetmq/gen/fields';
import { readVersion } from '@fleetmq/metadata';
import {
  DomainError,
  type ErrorFields,
  type ErrorName,
  errorFieldsOf,
  type FieldVisitor,
  noTopicPartition,
  readBytes,
  readErrorCode,
  readErrorMessage,
  readMessage,
  readTopicPartition,
  type TopicPartitionName,
  visitFields,
  WireReader,
  WireWriter,
  writeError,
  writeTopicPartition,
} from '@fleetmq/shared';

/** The field numbers in which multi-partition calls differ. The version, the partition and a response's error are where Fetch has them. */
export interface CallLayout {
  /** The repeated field that holds the request's entries. */
  readonly entries: number;
  /** The repeated field that holds the response's results. */
  readonly results: number;
  /** The error fields in a result. */
  readonly error: ErrorFields;
}

export const produceBatchLayout: CallLayout = {
  entries: ProduceBatchRequestField.partitions,
  results: ProduceBatchResponseField.partitions,
  error: errorFieldsOf(ProducePartitionResponseField),
};
export const fetchLayout: CallLayout = {
  entries: FetchRequestField.partitions,
  results: FetchResponseField.partitions,
  error: errorFieldsOf(FetchPartitionResponseField),
};
/** DeleteRecords has this layout too. */
export const offsetsLayout: CallLayout = {
  entries: ListOffsetsRequestField.partitions,
  results: ListOffsetsResponseField.partitions,
  error: errorFieldsOf(ListOffsetsPartitionResponseField),
};

/** One partition's entry in a request. */
export interface Entry extends TopicPartitionName {
  /** The entry's encoded message. */
  readonly content: Uint8Array;
  /** The encoded message with its tag and length, as it appears in the request. */
  readonly field: Uint8Array;
}

export interface SplitRequest {
  /** All fields other than the entries. */
  readonly common: readonly Uint8Array[];
  readonly entries: readonly Entry[];
}

export interface SplitOptions {
  /** A request with more entries than this, or with none, fails with INVALID_REQUEST. */
  readonly entriesMax: number;
  /** Visits every field except the version and the entries. A field whose value it reads is left out of `common`. */
  readonly take?: FieldVisitor;
}

/** Throws INVALID_REQUEST if the request is malformed, and UNSUPPORTED_VERSION if it has another major version. */
export function splitRequest(request: Uint8Array, layout: CallLayout, options: SplitOptions): SplitRequest {
  const { entriesMax, take } = options;
  const common: Uint8Array[] = [];
  const entries: Entry[] = [];
  let from = 0;
  const cut = (start: number, end: number): void => {
    if (start > from) common.push(request.subarray(from, start));
    from = end;
  };
  visitFields(new WireReader(request), (field, reader, start) => {
    if (field === FetchRequestField.version) readVersion(reader);
    else if (field === layout.entries) {
      if (entries.length === entriesMax) throw tooMany(entries.length + 1, entriesMax);
      entries.push(new RequestEntry(start, readMessage(reader, 'partitions')));
      cut(start, reader.position);
    } else if (take !== undefined) {
      const value = reader.position;
      take(field, reader, start);
      if (reader.position > value) cut(start, reader.position);
    }
  });
  cut(request.length, request.length);
  if (entries.length === 0) throw tooMany(0, entriesMax);
  return { common, entries };
}

function tooMany(count: number, max: number): DomainError {
  const text = count === 0 ? 'the request has no partitions' : `the request has more than ${max} partitions`;
  return new DomainError('INVALID_REQUEST', `${text}; 1 to ${max} are allowed`);
}

/** It makes views only on demand, because a request that goes to one leader is forwarded whole. */
class RequestEntry implements Entry {
  readonly topic: string;
  readonly partition: number;
  readonly #request: Uint8Array;
  readonly #fieldStart: number;
  readonly #start: number;
  readonly #end: number;

  /** `reader` covers the entry's message. The topic is empty if that names none. */
  constructor(fieldStart: number, reader: WireReader) {
    this.#request = reader.bytes;
    this.#fieldStart = fieldStart;
    this.#start = reader.position;
    this.#end = reader.end;
    let target = noTopicPartition;
    while (!reader.done) {
      if (reader.next() === FetchPartitionField.topicPartition) target = readTopicPartition(reader);
      else reader.skip(reader.wireType);
    }
    this.topic = target.topic;
    this.partition = target.partition;
  }

  get content(): Uint8Array {
    return this.#request.subarray(this.#start, this.#end);
  }

  get field(): Uint8Array {
    return this.#request.subarray(this.#fieldStart, this.#end);
  }
}

/** Assembles a request for some of the entries. `extra` holds new values for fields that `splitRequest` removed. */
export function joinRequest(
  common: readonly Uint8Array[],
  entries: readonly Entry[],
  extra?: Uint8Array,
): readonly Uint8Array[] {
  const fields = entries.map((entry) => entry.field);
  return extra === undefined ? [...common, ...fields] : [...common, extra, ...fields];
}

/** One partition's result in a response. */
export interface Result {
  /** The result's encoded message. */
  readonly content: Uint8Array;
  readonly code: ErrorName | 'OK';
  readonly message: string;
}

export interface SplitAnswer {
  /** The top-level error in the response body, if there is one. */
  readonly error: DomainError | undefined;
  readonly results: readonly Result[];
}

/** Throws INVALID_REQUEST if the response is malformed. */
export function splitAnswer(answer: Uint8Array, layout: CallLayout): SplitAnswer {
  const results: Result[] = [];
  let code: ErrorName | undefined;
  let message = '';
  visitFields(new WireReader(answer), (field, reader) => {
    if (field === layout.results) results.push(readResult(readBytes(reader, 'partitions'), layout));
    else if (field === FetchResponseField.errorCode) code = readErrorCode(reader);
    else if (field === FetchResponseField.errorMessage) message = readErrorMessage(reader);
  });
  return { error: code === undefined ? undefined : new DomainError(code, message), results };
}

/** Returns the number of results in a response, or undefined if it or one of them may have an error. */
export function countSuccesses(answer: Uint8Array, layout: CallLayout): number | undefined {
  let count = 0;
  for (const reader = new WireReader(answer); !reader.done; count++) {
    if (reader.next() !== layout.results) return undefined;
    for (const result = readMessage(reader, 'partitions'); !result.done; result.skip(result.wireType)) {
      if (result.next() === layout.error.code) return undefined;
    }
  }
  return count;
}

export function readResult(content: Uint8Array, { error }: CallLayout): Result {
  let code: ErrorName | undefined;
  let message = '';
  visitFields(new WireReader(content), (field, reader) => {
    if (field === error.code) code = readErrorCode(reader);
    else if (field === error.message) message = readErrorMessage(reader);
  });
  return { content, code: code ?? 'OK', message };
}

/** Encodes the result of an entry that failed in the gateway, with the layout's field numbers. */
export function errorResult(entry: TopicPartitionName, error: DomainError, layout: CallLayout): Uint8Array {
  const writer = WireWriter.transient(128);
  writeTopicPartition(writer, FetchPartitionResponseField.topicPartition, entry);
  return writeError(writer, error, layout.error).finish();
}

/** Encodes the tag and length that precede `length` bytes of content. */
export function fieldHeader(field: number, length: number): Uint8Array {
  return WireWriter.transient(12).bytesHeader(field, length).finish();
}

/** Assembles a response from these results, in this order. */
export function joinAnswer(results: readonly Uint8Array[], layout: CallLayout): readonly Uint8Array[] {
  const pieces: Uint8Array[] = [];
  for (const content of results) pieces.push(fieldHeader(layout.results, content.length), content);
  return pieces;
}

/** Writes one entry of a ProduceBatchRequest, and copies its batch. */
export function writeProduceEntry(writer: WireWriter, target: TopicPartitionName, batch: Uint8Array): void {
  const head = WireWriter.transient(target.topic.length + 48);
  writeTopicPartition(head, ProducePartitionDataField.topicPartition, target);
  head.bytesHeader(ProducePartitionDataField.batch, batch.length);
  writer.bytesHeader(ProduceBatchRequestField.partitions, head.length + batch.length);
  writer.raw(head.finish()).raw(batch);
}
