/**
 * Validates and converts the optional fields of a record. This runs for every record, so valid input takes the shortest
 * path and messages are built only for failures. Mistakes are INVALID_REQUEST.
 */
import { defaultInflationLimits, type RecordHeader } from '@fleetmq/record';
import { DomainError, isWellFormed } from '@fleetmq/shared';
import { show } from '../options/check-options.ts';
import { encodeText, isBytes } from '../values/serde.ts';

/** The years 1 to 9999. Any other time also makes a batch unreadable. */
const timestampMsMin = -62_135_596_800_000;
const timestampMsMax = 253_402_300_799_999;

/** The topic's metadata decides later whether the partition exists. */
export function toPartition(partition: unknown): number | undefined {
  if (partition === undefined || partition === null) return undefined;
  if (typeof partition === 'number') return partition;
  throw invalid(`partition is ${show(partition)}, expected a number`);
}

export function toTimestampMs(timestamp: unknown): number {
  const timestampMs = Math.floor(typeof timestamp === 'number' ? timestamp : millisecondsOf(timestamp));
  // Written so that NaN fails too.
  if (timestampMs >= timestampMsMin && timestampMs <= timestampMsMax) return timestampMs;
  throw invalid(`timestamp is ${show(timestamp)}, expected milliseconds or a Date in the years 1 to 9999`);
}

/** KafkaJS users pass a string of digits. `Number` alone would also accept '', true and []. */
function millisecondsOf(timestamp: unknown): number {
  const isNumeric = typeof timestamp === 'string' ? /^-?\d+$/.test(timestamp) : !Array.isArray(timestamp);
  return isNumeric && ['string', 'bigint', 'object'].includes(typeof timestamp) ? Number(timestamp) : Number.NaN;
}

export function toHeaders(input: unknown): RecordHeader[] {
  const entries = entriesOf(input);
  // A reader accepts as many headers in a record as records in a batch.
  assertHeaderCount(entries.length, defaultInflationLimits.recordsMax);
  return Array.from(entries, toHeader);
}

/** A broker would refuse the record's whole batch. */
export function assertHeaderCount(count: number, max: number): void {
  if (count > max) throw invalid(`a record has ${count} headers, the limit is ${max}`);
}

function entriesOf(input: unknown): readonly unknown[] {
  if (Array.isArray(input)) return input;
  if (Object.prototype.toString.call(input) === '[object Object]' && !(Symbol.iterator in (input as object))) {
    return Object.entries(input as object);
  }
  if (typeof input === 'object' && input !== null && Symbol.iterator in input) return [...(input as Iterable<unknown>)];
  throw invalid(`headers is ${show(input)}, expected an object or a list of [name, value] pairs`);
}

function toHeader(entry: unknown): RecordHeader {
  const isPair = Array.isArray(entry);
  if (isPair ? entry.length !== 2 : typeof entry !== 'object' || entry === null) {
    throw invalid(`a header is ${show(entry)}, expected a [name, value] pair`);
  }
  const key: unknown = isPair ? entry[0] : (entry as RecordHeader).key;
  const value: unknown = isPair ? entry[1] : (entry as RecordHeader).value;
  if (typeof key !== 'string' || !isWellFormed(key)) {
    throw invalid(`header name ${show(key)} is not a well-formed string`);
  }
  if (typeof value === 'string') return { key, value: encodeText(value, key) };
  if (isBytes(value)) return { key, value };
  throw invalid(`header ${key} is ${show(value)}, expected a string or bytes`);
}

function invalid(message: string): DomainError {
  return new DomainError('INVALID_REQUEST', message);
}

/** Returns an upper bound on the encoded size of the headers. */
export function sizeOfHeaders(headers: readonly RecordHeader[]): number {
  let bytes = 0;
  for (const { key, value } of headers) bytes += key.length * 3 + value.length + 12;
  return bytes;
}
