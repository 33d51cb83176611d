import assert from 'node:assert/strict';
import { test } from 'node:test';
import { codecsOf } from '@fleetmq/record';
import { nodeCodecs, zstdByZlib } from '@fleetmq/record/codecs/node';
import { isTestedNode } from '@fleetmq/rpc';
import { DecompressionScratch } from './decompression-scratch.ts';

test('large outputs and the input are freed, and small outputs are left alone', () => {
  for (const codec of [...nodeCodecs.values(), zstdByZlib]) {
    const scratch = new DecompressionScratch(codecsOf(codec));
    const [small, large] = [100, 500_000].map((length) =>
      scratch.codecs.get(codec.id).decompress(codec.compress(new Uint8Array(length)), length),
    );
    const input = new Uint8Array(10);
    assert.equal(large.length, 500_000);
    scratch.free(input);
    scratch.free(input);
    assert.deepEqual([small.length, large.length, input.length], [100, isTestedNode ? 0 : 500_000, 0], codec.name);
  }
});
