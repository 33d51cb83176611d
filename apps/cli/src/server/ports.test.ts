import assert from 'node:assert/strict';
import { test } from 'node:test';
import { loadConfig } from '@fleetmq/shared/node';
import { serverSchema } from './config.ts';
import { portsOf } from './ports.ts';

const portsFor = (line) =>
  portsOf(loadConfig({ schema: serverSchema, flags: line.split(' ').map((each) => `--listen.${each}`) }).config);

test('a collision among its own listeners names both settings', async () => {
  for (const [line, message] of [
    [
      'client.port=8000 ops.port=8001',
      /broker's internal .*\(listen.client.port \+ 11\) and .* \(listen.ops.port \+ 10\) .* 8011/,
    ],
    ['ops.port=7600', /\(listen.client.port\) and .* \(listen.ops.port\) .* 7600/],
    ['ops.port=7580', /\(listen.client.port\) and the controller's ops listener \(listen.ops.port \+ 20\)/],
    ['kafka.port=7619', /\(listen.client.port \+ 19\) and the Kafka listener \(listen.kafka.port\)/],
  ]) {
    await assert.rejects(portsFor(line), { code: 'INVALID_CONFIG', message }, line);
  }
});

test('a wildcard collides with the addresses that it covers', { skip: process.platform !== 'linux' }, async () => {
  for (const host of ['0.0.0.0', '::']) await assert.rejects(portsFor(`ops.port=7601 ops.host=${host}`), /port 7611/);
  await portsFor('ops.port=7600 ops.host=::1 client.host=0.0.0.0');
});

test('listeners on different addresses may share a port', async () => {
  assert.deepEqual(await portsFor('ops.port=7601 ops.host=127.0.0.2'), {
    gateway: { client: 7600, ops: 7601 },
    brokers: [{ client: 7610, internal: 7611, ops: 7611 }],
    controllers: [{ internal: 7621, ops: 7621 }],
  });
});
