import assert from 'node:assert/strict';
import { test } from 'node:test';
import { lastUpload } from './last-upload.ts';

/** Stops a single broker whose fifth record becomes durable at `durableAtMs`. */
async function stop(durableAtMs) {
  const leader = { durableEndOffset: 4 };
  let [nowMs, uploaded] = [0, 0];
  const after = (ms, run) => {
    const immediate = setImmediate(() => {
      nowMs += ms;
      if (nowMs >= durableAtMs) leader.durableEndOffset = 5;
      run();
    });
    return { cancel: () => clearImmediate(immediate) };
  };
  const failure = await lastUpload(
    { flush: async () => (uploaded = leader.durableEndOffset) },
    {
      localId: 1,
      brokers: { image: { brokers: () => [{ brokerId: 1, state: 'active' }] } },
      partitions: { all: () => [{ state: { leader }, log: { endOffset: 5 } }] },
      clock: { monotonicMs: () => nowMs },
      timers: { after },
      shutdownMs: 1_000,
      signal: new AbortController().signal,
    },
  );
  return [uploaded, failure];
}

test('the last upload includes a write that was in flight, or reports that it does not', async () => {
  assert.deepEqual(await stop(100), [5, undefined]);
  assert.deepEqual(await stop(Infinity), [4, 'the disk has not finished its last writes']);
});
