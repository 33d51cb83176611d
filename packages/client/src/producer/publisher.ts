/**
 * Sends an end user's records with Publish, because the gateway must see their keys. Each partition has one request in flight, which
 * keeps its records in order, and the records that arrive meanwhile form the next one. A request fits in one batch, so it is
 * stored whole or not at all.
 */
import type { MessageInitShape } from '@bufbuild/protobuf';
import { timestampFromMs } from '@bufbuild/protobuf/wkt';
import { type MessageSchema, MessageService, type Receipt } from '@fleetmq/gen/fleetmq/v1/fleetmq';
import type { RecordHeader } from '@fleetmq/record';
import { DomainError, isDomainError, jobDelayHeader, jobDueTimePrefix, jobIdHeader, toLatin1 } from '@fleetmq/shared';
import type { UnaryCall } from '../rpc/channel.ts';
import { durationMs, isOutcomeUnknown, toClientError, toDuration, withOutcome } from '../rpc/errors.ts';
import type { TopicView } from '../rpc/metadata.ts';
import { withRetries } from '../rpc/retry.ts';
import { codec, headerText } from '../values/serde.ts';
import { ProducerBatch } from './batch.ts';
import type { DeliveryReports } from './delivery-reports.ts';
import type { ProducerDeps } from './deps.ts';
import { assertServerTime, IdempotencyKey } from './end-user-writes.ts';
import type { CheckedOptions, ProducerOptions } from './options.ts';
import { fixedPartition, hashedPartition } from './partitioner.ts';
import type { TellPlaced } from './receipts.ts';
import { type Accepted, keepRecord } from './record.ts';

interface PublisherSetup {
  readonly options: CheckedOptions;
  readonly hooks: Pick<ProducerOptions<unknown, unknown>, 'onRetry' | 'partitioner'>;
  readonly deps: ProducerDeps;
  readonly reports: DeliveryReports;
}

interface Entry {
  readonly record: Accepted;
  readonly onPlaced: TellPlaced | undefined;
  readonly deadlineMs: number;
}

interface Request {
  readonly entries: Entry[];
  /** Resolves when its records, and all earlier ones of the partition, have settled. */
  readonly done: Promise<void>;
  spareBytes: number;
}

const requestBytesMax = 512 * 1024;
/** An upper bound of the headers that the gateway adds to a record. */
const stampBytes = 1_024;
/** The errors that one record causes for its whole request. */
const recordErrors = ['INVALID_REQUEST', 'UNAUTHORIZED', 'RECORD_TOO_LARGE', 'SCHEMA_VIOLATION'];

export class Publisher {
  readonly #setup: PublisherSetup;
  readonly #newest = new Map<string, Request>();
  readonly #ending = new AbortController();

  constructor(setup: PublisherSetup) {
    this.#setup = setup;
  }

  /** Throws INVALID_REQUEST, or what `fixedPartition` throws. */
  enter(view: TopicView, record: Accepted, onPlaced: TellPlaced | undefined): void {
    const { options, hooks, deps } = this.#setup;
    const count = view.partitions.length;
    const partition = count === 1 ? 0 : hashedPartition(record, count);
    if ((fixedPartition(view, record, hooks.partitioner) ?? partition) !== partition)
      throw new DomainError(
        'INVALID_REQUEST',
        "an end user's record goes to its key's partition: remove partition and partitioner",
      );
    assertServerTime(record);
    const [name, bytes] = [`${view.name} ${partition}`, record.cost + stampBytes];
    let request = this.#newest.get(name);
    if (request === undefined || request.spareBytes < bytes) request = this.#open(name, view, request?.done);
    const deadlineMs = deps.ports.clock.monotonicMs() + options.deliveryTimeoutMs;
    request.entries.push({ record: { ...keepRecord(record), partition }, onPlaced, deadlineMs });
    request.spareBytes -= bytes;
  }

  async flush(): Promise<void> {
    await Promise.all(Array.from(this.#newest.values(), ({ done }) => done));
  }

  end(error: DomainError): void {
    this.#ending.abort(error);
  }

  #open(name: string, { name: topic, batchBytesMax }: TopicView, before: Promise<void> = Promise.resolve()): Request {
    const done = before.then(async () => {
      request.spareBytes = 0;
      await this.#deliver(topic, request.entries);
      if (this.#newest.get(name) === request) this.#newest.delete(name);
    });
    const request: Request = { entries: [], done, spareBytes: Math.min(requestBytesMax, batchBytesMax) };
    this.#newest.set(name, request);
    return request;
  }

  /** A refused request is halved, so that the record at fault fails alone. */
  async #deliver(topic: string, entries: readonly Entry[]): Promise<void> {
    const outcome = await this.#send(topic, entries);
    if (!isDomainError(outcome)) {
      for (const [index, entry] of entries.entries()) this.#confirm(entry, outcome[index] as Receipt);
    } else if (entries.length > 1 && !outcome.outcomeUnknown && recordErrors.includes(outcome.code)) {
      await this.#deliver(topic, entries.slice(0, entries.length >> 1));
      await this.#deliver(topic, entries.slice(entries.length >> 1));
    } else {
      const error = errorOfEach(entries, outcome);
      for (const { record, onPlaced } of entries) this.#setup.reports.refuse(record, error, onPlaced);
    }
  }

  async #send(topic: string, entries: readonly Entry[]): Promise<Receipt[] | DomainError> {
    const { options, hooks, deps } = this.#setup;
    const { metadata, clientId, ports } = deps;
    const { deadlineMs, record: last } = entries.at(-1) as Entry;
    const timeoutMs = deadlineMs - ports.clock.monotonicMs();
    if (timeoutMs <= 0)
      return new DomainError('NOT_AVAILABLE', `records for ${topic} were not sent before their deadline`);
    const key = new IdempotencyKey(ports);
    let mayBeWritten = false;
    const attempt = async (call: UnaryCall): Promise<Receipt[]> => {
      const messages = entries.map(({ record }) => messageOf(record));
      const request = { topic, clientId, messages, idempotencyKey: key.use(mayBeWritten) };
      try {
        return (await metadata.anyChannel().unary(MessageService.method.publish, request, call)).receipts;
      } catch (thrown) {
        const error = toClientError(thrown);
        mayBeWritten ||= isOutcomeUnknown(error);
        throw error;
      }
    };
    const onRetry = (error: DomainError): void => {
      metadata.rotate();
      queueMicrotask(() => hooks.onRetry?.({ topic, partition: last.partition ?? -1, error }));
    };
    const retries = { timeoutMs, attemptTimeoutMs: options.requestTimeoutMs, signal: this.#ending.signal, onRetry };
    return await withRetries(attempt, retries, ports).catch((error) => withOutcome(toClientError(error), mayBeWritten));
  }

  #confirm({ record, onPlaced }: Entry, { partition, offset, time }: Receipt): void {
    const batch = new ProducerBatch({ topic: record.topic, partition, nowMs: 0, deliveryTimeoutMs: 0 });
    batch.count(record, onPlaced !== undefined);
    record.trace?.placed({ batch, index: 0 });
    onPlaced?.({ batch, index: 0 });
    this.#setup.reports.settle(batch, { baseOffset: Number(offset), timestampMs: time ? durationMs(time) : 0 });
  }
}

/** A request that may have been stored cannot be halved, and its denial must not look like that of a key which is granted. */
function errorOfEach(entries: readonly Entry[], cause: DomainError): DomainError {
  if (cause.code !== 'UNAUTHORIZED') return cause;
  const keys = new Set(entries.map(({ record: { key } }) => key && toLatin1(key)));
  if (keys.size === 1) return cause;
  const text = `the outcome of a request for several keys is unknown, and its retry was denied: ${cause.message}`;
  return new DomainError('NOT_AVAILABLE', text, { retriable: false, outcomeUnknown: true, cause });
}

function messageOf({ key, value, headers = [], isJob, timestampMs }: Accepted): MessageInitShape<typeof MessageSchema> {
  const own = isJob ? headers.filter(({ key: name }) => name !== jobIdHeader && name !== jobDelayHeader) : headers;
  const intendedMs = isJob ? intendedMsOf(headers, timestampMs) : undefined;
  return {
    rawKey: key,
    ...(value === undefined ? { tombstone: true } : { data: value }),
    rawHeaders: own.map((header) => ({ name: header.key, value: header.value })),
    ...(isJob && {
      jobId: headerText({ headers }, jobIdHeader) ?? '',
      delay: toDuration(Number(headerText({ headers }, jobDelayHeader) ?? 0)),
    }),
    ...(intendedMs !== undefined && { intendedTime: timestampFromMs(intendedMs) }),
  };
}

/** Returns the time that a job was meant for by this device's clock, or undefined if it has neither a due time nor a delay. */
function intendedMsOf(headers: readonly RecordHeader[], createdMs: number): number | undefined {
  const header = headers.find(({ key }) => key === jobDelayHeader);
  if (header === undefined) return undefined;
  const text = codec.string.decode(header.value);
  return text.startsWith(jobDueTimePrefix) ? Number(text.slice(1)) : createdMs + Number(text);
}
