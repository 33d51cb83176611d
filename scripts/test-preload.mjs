/**
 * Loaded before a test file. Node's test runner follows every promise by a hook, only to say whose test an error belongs to that nobody caught; a test
 * that awaits much takes up to 17 times the processor time for it. Without the hook such an error still fails the file.
 */
import asyncHooks from 'node:async_hooks';
import '../packages/shared/runtime/testing/seed-properties.ts';

const { createHook } = asyncHooks;
const idle = { enable: () => idle, disable: () => idle };
asyncHooks.createHook = () => idle;
const { before } = await import('node:test');
asyncHooks.createHook = createHook;

// The first hook makes Node read this variable. A test runner that the file starts must not inherit it, or it would run nothing.
if (process.env.NODE_TEST_CONTEXT !== undefined) {
  before(() => undefined);
  delete process.env.NODE_TEST_CONTEXT;
}
