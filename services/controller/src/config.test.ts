import assert from 'node:assert/strict';
import { test } from 'node:test';
import { controllerSchema } from './config.ts';

const mebibyte = 1024 * 1024;

test('a log file never exceeds the 256 MiB that can be read at startup', () => {
  const parse = (bytes: number) => controllerSchema.shape.raft.safeParse({ 'segment-bytes': bytes });
  assert.ok(parse(128 * mebibyte).success);
  // The last write may overshoot the segment size by 64 MiB or more.
  assert.ok(!parse(192 * mebibyte).success);
});

test('the snapshot size limit stays below what can be read at startup', () => {
  const parse = (bytes: number) => controllerSchema.shape.raft.safeParse({ 'snapshot-bytes-max': bytes });
  assert.ok(parse(240 * mebibyte).success);
  assert.ok(!parse(256 * mebibyte).success);
});
