/** The assertion and the test wrapper that the behavior tests share. */
import assert from 'node:assert/strict';
import { test } from 'node:test';

/** Asserts that `actual` has the given properties, each deeply equal, and ignores its other properties. */
export function assertHas(actual: object | undefined, expected: Record<string, unknown>): void {
  assert.ok(actual !== undefined, 'the value is undefined');
  const properties = Object.keys(expected).map((key) => [key, Reflect.get(actual, key)]);
  assert.deepEqual(Object.fromEntries(properties), expected);
}

/** Runs a test once in each storage mode. The test passes `mode` on as part of its nodes' options. */
export function testBothModes(
  name: string,
  body: (mode: { asyncStorageWrites: boolean }) => void | Promise<void>,
): void {
  test(`${name} (synchronous storage)`, () => body({ asyncStorageWrites: false }));
  test(`${name} (asynchronous storage)`, () => body({ asyncStorageWrites: true }));
}
