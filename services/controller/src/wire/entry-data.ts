/**
 * Encodes the data of a normal log entry as the Raft core carries it: the leader's timestamp (8 bytes, little-endian
 * milliseconds since 1970) followed by the command. On the wire these are separate fields, `LogEntry.timestamp` and
 * `data`. Empty data is the no-op entry of a new term.
 */
import { assert, DomainError, viewOf } from '@fleetmq/shared';

const timestampBytes = 8;

export interface EntryData {
  /** Must be an integer. */
  readonly timestampMs: number;
  readonly command: Uint8Array;
}

export function joinEntryData(data: EntryData): Uint8Array {
  assert(Number.isSafeInteger(data.timestampMs), `timestamp ${data.timestampMs} is not a whole number of milliseconds`);
  const bytes = new Uint8Array(timestampBytes + data.command.length);
  viewOf(bytes).setBigInt64(0, BigInt(data.timestampMs), true);
  bytes.set(data.command, timestampBytes);
  return bytes;
}

/** `command` is a view of `bytes`. Throws CORRUPT_LOG if they are too short to come from `joinEntryData`. */
export function splitEntryData(bytes: Uint8Array): EntryData {
  if (bytes.length < timestampBytes)
    throw new DomainError('CORRUPT_LOG', `a log entry's data is too short (${bytes.length} bytes)`);
  return { timestampMs: Number(viewOf(bytes).getBigInt64(0, true)), command: bytes.subarray(timestampBytes) };
}
