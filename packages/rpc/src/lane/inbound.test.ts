import assert from 'node:assert/strict';
import { test } from 'node:test';
import { DomainError } from '@fleetmq/shared';
import { Inbound } from './inbound.ts';

const open = () => new Inbound({ messageBytesMax: 10, bufferBytesMax: 1_000, wakesAfterPoll: true });
const frameOf = (byte) => Uint8Array.of(0, 0, 0, 0, 1, byte);

test('the messages that arrive in one turn pass through each layer together', async () => {
  const [streams, steps] = [[open(), open(), open()], []];
  const handlers = streams.map(async (stream) => {
    await stream.next();
    steps.push('decode');
    await undefined;
    steps.push('append');
  });
  for (const stream of streams) {
    stream.push(frameOf(1));
    await new Promise(process.nextTick);
  }
  await Promise.all(handlers);
  assert.deepEqual(steps, ['decode', 'decode', 'decode', 'append', 'append', 'append']);
});

test('a delayed message keeps its order, and is not delivered once its call has failed', async () => {
  const [ended, failed] = [open(), open()];
  const [received, refused] = [Array.fromAsync(ended, ([byte]) => byte), failed.next()];
  for (const byte of [1, 2]) ended.push(frameOf(byte));
  ended.finish();
  failed.push(frameOf(1));
  failed.drop(new DomainError('CANCELLED', 'gone'));
  await assert.rejects(refused, { code: 'CANCELLED' });
  assert.deepEqual(await received, [1, 2]);
});
