import assert from 'node:assert/strict';
import { test } from 'node:test';
import { formatConfig, loadConfig } from '@fleetmq/shared/node';
import { serverSchema } from './config.ts';

const mib = 2 ** 20;
const load = (limit, ...flags) => loadConfig({ schema: serverSchema, flags, memoryLimitBytes: limit && limit * mib });

test('defaults shrink under a memory limit below 2 GiB, and stay valid', () => {
  assert.deepEqual(load(2048).config, load(undefined).config);
  assert.match(formatConfig(load(512)), /kafka.buffer-bytes = 16777216 +# default for a memory limit of 512 MiB/);
  for (const limit of [16, 244.1, 700, 2047]) {
    const { limits } = serverSchema.parse(load(limit).config);
    assert.ok(limits['pending-bytes'] < 64 * mib && limits['pending-bytes-per-log'] <= limits['pending-bytes']);
  }
});

test("compaction's key map is sized to the memory limit", () => {
  assert.deepEqual(
    [128, 256, 1024, undefined].map((limit) => load(limit).config.broker['compaction-key-bytes'] / mib),
    [16, 16, 64, 128],
  );
});

test('a limit that refuses requests keeps its default where that fits', () => {
  const refusing = ({ config }) => [config.query, config.load, config.kafka['request-bytes']];
  assert.deepEqual(refusing(load(1024)), refusing(load(undefined)));
  const { query, load: loads, kafka } = load(256).config;
  assert.deepEqual([query.concurrent, loads.concurrent, Math.floor(kafka['request-bytes'] / mib)], [128, 16, 33]);
  assert.deepEqual(
    [64, 256, 512, 1536].map((limit) => load(limit).config.queues['memory-bytes'] / mib),
    [24, 80, 208, 720],
  );
});

test('an explicit setting wins over the memory limit, and still fits the buffer that holds it', () => {
  const flags = ['--query.heap-bytes=256MiB', '--limits.pending-bytes-per-log=48MiB', '--limits.fetch-bytes=20MiB'];
  const { query, limits } = load(256, ...flags).config;
  assert.deepEqual(
    [query['heap-bytes'], limits['pending-bytes'], limits['answer-bytes']],
    [256 * mib, 64 * mib, 40 * mib],
  );
});

test('a stated limit replaces the detected one, and leaves explicit settings alone', () => {
  const stated = (detected, limit, ...flags) => load(detected, `--memory.limit-bytes=${limit}`, ...flags).config;
  assert.deepEqual(stated(undefined, '512MiB').limits, load(512).config.limits);
  assert.deepEqual(stated(512, '4GiB').limits, load(undefined).config.limits);
  assert.equal(stated(undefined, '256MiB', '--kafka.buffer-bytes=100MiB').kafka['buffer-bytes'], 100 * mib);
  assert.throws(() => stated(undefined, '512'), /memory.limit-bytes = 512 .*must be at least 128 MiB/);
});
