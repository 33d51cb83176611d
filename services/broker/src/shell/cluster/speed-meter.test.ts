import assert from 'node:assert/strict';
import { test } from 'node:test';
import { SpeedMeter } from './speed-meter.ts';

/** Returns the disk's latency as it is reported after each interval, which lasts `tookMs` instead of 500 ms. */
async function reported(intervals) {
  let nowMs = 0;
  let latencyMs = 0;
  let ring = () => {};
  await using meter = new SpeedMeter({
    localId: 1,
    image: { brokers: () => [{}, {}], broker: () => ({}) },
    timedDisk: { writtenBytes: 0, takeLatencyMs: () => latencyMs },
    peers: { pingAll() {} },
    fetchedBytes: () => 0,
    clock: { monotonicMs: () => nowMs },
    timers: {
      after(_, callback) {
        ring = callback;
        return { cancel() {} };
      },
    },
  });
  meter.read(500);
  return intervals.map(({ tookMs = 500, diskMs }) => {
    nowMs += tookMs;
    latencyMs = diskMs;
    ring();
    return meter.read(500).diskMs;
  });
}

test('a write that spans a pause of the process does not look like a hung disk', async () => {
  assert.deepEqual(await reported([{ tookMs: 4_400, diskMs: 3_920 }, { diskMs: 3_930 }, { diskMs: 2 }]), [0, 30, 2]);
});

test('a disk that still hangs after the pause does', async () => {
  const intervals = [{ tookMs: 4_400, diskMs: 3_920 }, { diskMs: 4_420 }, { diskMs: 4_920 }];
  assert.deepEqual(await reported(intervals), [0, 520, 4_920]);
});
