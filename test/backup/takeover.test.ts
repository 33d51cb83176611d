/** The main case of `backup.restore-on-start`. self-restore.test.ts has the others. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { valuesOf, write } from './cluster.ts';
import { hosts, startEmpty } from './hosts.ts';

test('a new server takes over every acknowledged record, and the old disk cannot take the history back', async (t) => {
  const { spawn, start } = hosts(t, '--backup.interval-ms=1h', '--backup.lease-ms=15s');
  const old = await start('old', startEmpty);
  const producer = old.client.producer();
  const acknowledged = [];
  void (async () => {
    for (let index = 0; ; acknowledged.push(String(index++))) await producer.send('orders', String(index));
  })().catch(() => undefined);
  const next = await start('next');
  assert.equal((await old.stop()).code, 0);
  assert.ok(acknowledged.length > 0);
  assert.deepEqual((await valuesOf(next.client, 'orders')).slice(0, acknowledged.length), acknowledged);

  await assert.rejects(spawn('old').ready(), /is not the newest state of this history/);
  await write(next.client, 'orders', ['still serving']);
});
