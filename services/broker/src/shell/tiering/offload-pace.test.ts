import assert from 'node:assert/strict';
import { test } from 'node:test';
import { countExpired } from '@fleetmq/log';
import { OffloadPace } from './offload-pace.ts';

const mib = 1024 * 1024;
const [intervalMs, hourMs] = [10_000, 3_600_000];

/** Writes once per interval for six hours, and returns the times at which records left, and the most that stayed. */
async function run({ writeBytes = 1_000, segmentBytes = 64 * mib, retentionMs = -1, retentionBytes = -1 }) {
  let [nowMs, from, localBytesMax, segments] = [0, 0, 0, []];
  const pace = new OffloadPace({ objectBytes: 8 * mib, intervalMs, clock: { monotonicMs: () => nowMs } });
  const retention = { retentionMs, retentionBytes };
  const segmentMs = retentionMs < 0 ? Number.POSITIVE_INFINITY : Math.max(retentionMs, 60_000);
  const offloads = [];
  for (let offset = 0; nowMs < 6 * hourMs; offset++) {
    const last = segments.at(-1);
    if (last === undefined || last.size + writeBytes > segmentBytes || nowMs - last.startMs > segmentMs)
      segments.push({ baseOffset: offset, size: 0, startMs: nowMs });
    const times = { lastAppendMs: nowMs };
    const active = Object.assign(segments.at(-1), { endOffset: offset + 1, times: async () => times });
    active.size += writeBytes;
    nowMs += intervalMs;
    const age = { nowMs, highWatermark: offset + 1 };
    const expiredEnd =
      segments[(await countExpired(segments, { ...age, startOffset: from }, retention)) - 1]?.endOffset;
    const end = await pace.admit(expiredEnd ?? 0, { segments, from, age, retention });
    assert.ok(end <= Math.max(from, expiredEnd ?? 0));
    if (end > from) offloads.push(nowMs);
    from = Math.max(from, end);
    segments = segments.filter(({ endOffset }) => endOffset > from);
    localBytesMax = Math.max(localBytesMax, (offset + 1 - from) * writeBytes);
  }
  return { offloads, localBytesMax };
}

test('a trickle leaves the disk once per segment', async () => {
  assert.equal((await run({ retentionMs: hourMs })).offloads.length, 4);
});

for (const [name, options] of Object.entries({
  'a tiny local retention': { retentionMs: 1 },
  'tiny segments': { retentionBytes: 0, segmentBytes: 1_000 },
})) {
  test(`with ${name}, a trickle leaves at once, and then every 30 intervals`, async () => {
    const { offloads } = await run(options);
    const pauses = offloads.map((atMs, index) => (atMs - (offloads[index - 1] ?? 0)) / intervalMs);
    assert.deepEqual(pauses.slice(0, 6), [1, 1, 2, 4, 8, 16]);
    assert.deepEqual(new Set(pauses.slice(6)), new Set([30]));
  });

  test(`with ${name}, half a MiB never waits`, async () => {
    assert.equal((await run({ ...options, writeBytes: mib / 2 })).localBytesMax, 0);
  });
}
