/**
 * Converts between google.protobuf.Timestamp and milliseconds since 1970-01-01 UTC, FleetMQ's internal unit. Finer
 * precision is truncated. Times outside the years 1 to 9999 are refused, because protobuf's JSON format cannot
 * represent them.
 */
import { TimestampTag } from '@fleetmq/gen/fields';
import { type WireReader, writeVarint } from '@fleetmq/shared';
import { corruptBatch } from './limits.ts';

const { seconds: secondsTag, nanos: nanosTag } = TimestampTag;
const secondsMin = -62_135_596_800;
const secondsMax = 253_402_300_799;

/** The maximum encoded size of a Timestamp: two tags, 10 bytes for seconds and 5 for nanos. */
export const timestampBytesMax = 17;

/**
 * Reads the Timestamp between the reader's position and `end`, and leaves the reader at `end`. Throws CORRUPT_BATCH if
 * it is invalid.
 */
export function readTimestampMs(reader: WireReader, end: number): number {
  let seconds = 0;
  let nanos = 0;
  while (reader.position < end) {
    const tag = reader.varint();
    if (tag === secondsTag) seconds = reader.signedVarint();
    else if (tag === nanosTag) nanos = reader.signedVarint();
    else reader.skip(tag & 7);
  }
  if (reader.position !== end) throw corruptBatch('a timestamp exceeds its declared length');
  if (seconds < secondsMin || seconds > secondsMax || nanos < 0 || nanos > 999_999_999) {
    throw corruptBatch(`timestamp of ${seconds} s and ${nanos} ns is outside the years 1 to 9999`);
  }
  return seconds * 1000 + Math.floor(nanos / 1_000_000);
}

/** Writes a Timestamp message without its own tag and length, and returns the position after it. */
export function writeTimestamp(target: Uint8Array, position: number, timestampMs: number): number {
  const seconds = Math.floor(timestampMs / 1000);
  const nanos = (timestampMs - seconds * 1000) * 1_000_000;
  let at = position;
  if (seconds !== 0) {
    target[at++] = secondsTag;
    at = seconds > 0 ? writeVarint(target, at, seconds) : writeNegative(target, at, seconds);
  }
  if (nanos !== 0) {
    target[at++] = nanosTag;
    at = writeVarint(target, at, nanos);
  }
  return at;
}

function writeNegative(target: Uint8Array, position: number, value: number): number {
  let rest = BigInt.asUintN(64, BigInt(value));
  let at = position;
  while (rest >= 128n) {
    target[at++] = Number(rest & 0x7fn) | 0x80;
    rest >>= 7n;
  }
  target[at++] = Number(rest);
  return at;
}
