import assert from 'node:assert/strict';
import { test } from 'node:test';

test('no module of a service reads the memory limit while it loads, because the configuration may state another', async (t) => {
  // These two read it on purpose: one for the processes that it starts, and the other as a fallback.
  await import('@fleetmq/shared/runtime/fleet');
  await import('@fleetmq/shared/runtime/job-process');
  // The codecs are shared with the client, which has no such setting.
  await import('@fleetmq/record/codecs/node');
  const { mock } = t.mock.method(process, 'constrainedMemory');
  await import('./service.ts');
  assert.deepEqual(
    mock.calls.map(({ stack }) => stack.stack),
    [],
  );
  const { scaleToMemory } = await import('@fleetmq/shared/runtime/memory-limit');
  scaleToMemory(2, 1);
  assert.equal(mock.callCount(), 1, 'this test sees a read of the limit');
});
