/**
 * The rows of the tables of claims, and the checks that many of them share. A row names a field, quotes its comment,
 * and has a function that checks the quote. That function gets the stubs of one listener as `rpc`, and the cluster.
 */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { status } from '@grpc/grpc-js';

export const kib = 1024;
export const mib = 1024 * kib;

/** A claim that is checked at the gateway and at the broker. */
export function claim(field, quote, check) {
  return { field, quote, check, listeners: ['gateway', 'broker'] };
}

export function atGateway(field, quote, check) {
  return { field, quote, check, listeners: ['gateway'] };
}

export function atBroker(field, quote, check) {
  return { field, quote, check, listeners: ['broker'] };
}

let counter = 0;

export function unique() {
  return `name-${counter++}`;
}

export function times(length, make) {
  return Array.from({ length }, (_, index) => make(index));
}

export function text(length) {
  return 'x'.repeat(length);
}

export function bytes(length) {
  return Buffer.alloc(length, 'x');
}

export function duration(ms) {
  return { seconds: Math.floor(ms / 1_000), nanos: (ms % 1_000) * 1e6 };
}

/** Converts a Duration or Timestamp. */
export function msOf({ seconds, nanos }) {
  return seconds * 1_000 + nanos / 1e6;
}

/** Call options that replace the server's default deadline of 30 s. */
export function patiently() {
  return { deadline: Date.now() + 3_600_000 };
}

/** Returns the first response of a stream that `isWanted`, and cancels the stream. */
export async function first(stream, isWanted = () => true) {
  try {
    for await (const response of stream.iterator({ destroyOnReturn: false })) if (isWanted(response)) return response;
    assert.fail('the stream ended without the response');
  } finally {
    stream.on('error', () => undefined).cancel();
  }
}

/** Resolves when a stream ends with OK. */
export function ending(stream) {
  return once(stream.resume(), 'end');
}

/** Returns the first error code in a response, or the name of the call's status, with INVALID_REQUEST for INVALID_ARGUMENT. */
export async function codeOf(call) {
  try {
    return codeIn(await call) ?? 'OK';
  } catch (error) {
    if (typeof error.code !== 'number') throw error;
    return error.code === status.INVALID_ARGUMENT ? 'INVALID_REQUEST' : status[error.code];
  }
}

function codeIn(value) {
  if (typeof value !== 'object' || value === null || Buffer.isBuffer(value)) return undefined;
  if (value.errorMessage) return value.errorCode;
  if (value.error?.code) return value.error.code;
  return Object.values(value).map(codeIn).find(Boolean);
}

/** A long list is cheapest to fill with things that do not exist. */
const accepted = /^(OK|(\w+_)?NOT_FOUND)$/;

/** Checks that `call(rpc, n)` is accepted at each limit that is given, and refused just beyond it. */
export function limits({ min, max, step = 1, refusal = 'INVALID_REQUEST' }, call) {
  return async (rpc, cluster) => {
    for (const [limit, beyond] of [
      [min, min - step],
      [max, max + step],
    ]) {
      if (limit === undefined) continue;
      const code = await codeOf(call(rpc, limit, cluster));
      assert.match(code, accepted, `${code} at ${limit}`);
      assert.equal(await codeOf(call(rpc, beyond, cluster)), refusal, `at ${beyond}`);
    }
  };
}

/** Checks that `get(rpc, cluster)` resolves with `expected`. */
export function gives(expected, get) {
  return async (rpc, cluster) => assert.deepEqual(await get(rpc, cluster), expected);
}

/** Checks how long `wait(rpc, duration)` takes, for each pair of a requested and an expected time in milliseconds. */
export function waits(pairs, wait) {
  return async (rpc, cluster) => {
    for (const [requestedMs, expectedMs] of pairs) {
      const requested = requestedMs === undefined ? undefined : duration(requestedMs);
      await cluster.assertLasts(expectedMs, () => wait(rpc, requested, cluster));
    }
  };
}
