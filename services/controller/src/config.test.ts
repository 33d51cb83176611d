import assert from 'node:assert/strict';
import { test } from 'node:test';
import { controllerSchema } from './config.ts';

const mebibyte = 1024 * 1024;

test('a file of the log never gets longer than the next start can read, which is 256 MiB', () => {
  const parse = (bytes: number) => controllerSchema.shape.raft.safeParse({ 'segment-bytes': bytes });
  assert.ok(parse(128 * mebibyte).success);
  // The last write may overshoot the segment size by 64 MiB or more.
  assert.ok(!parse(192 * mebibyte).success);
});

test('a snapshot that is taken can be read at the next start', () => {
  const parse = (bytes: number) => controllerSchema.shape.raft.safeParse({ 'snapshot-bytes-max': bytes });
  assert.ok(parse(240 * mebibyte).success);
  assert.ok(!parse(256 * mebibyte).success);
});
