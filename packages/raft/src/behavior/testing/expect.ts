/** The assertion that the behavior tests share. */
import assert from 'node:assert/strict';

/** Asserts that `actual` has the given properties, each deeply equal, and ignores its other properties. */
export function assertHas(actual: object | undefined, expected: Record<string, unknown>): void {
  assert.ok(actual !== undefined, 'the value is undefined');
  const properties = Object.keys(expected).map((key) => [key, Reflect.get(actual, key)]);
  assert.deepEqual(Object.fromEntries(properties), expected);
}
