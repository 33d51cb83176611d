/** Counts the calls that idle Pull members cause at a broker. */
import assert from 'node:assert/strict';
import { mock, test } from 'node:test';

import { waitFor } from '@fleetmq/shared/testing/wait';
import { startFleet } from '@fleetmq/testkit';
import { GroupCoordinator } from '../../packages/coordinator/src/index.ts';
import { readerOf, stubOf } from './testing/calls.ts';

const heartbeats = mock.method(GroupCoordinator.prototype, 'heartbeat').mock;
const keeps = mock.method(GroupCoordinator.prototype, 'keep').mock;

test('idle members stay in their groups and get their messages', async () => {
  const settings = { broker: { 'groups.heartbeat-ms': 250 } };
  await using fleet = await startFleet({ controllers: 1, brokers: 1, settings, topics: { quiet: {} } });
  await using stub = stubOf(fleet.url);
  const readers = Array.from({ length: 20 }, (_, n) => readerOf(stub, { topic: 'quiet', group: `g${n}` }));
  for (const reader of readers) await reader.pull();
  for (const each of [heartbeats, keeps]) each.resetCalls();
  const pulls = readers.map((reader) => reader.pull({ wait: { seconds: 30n } }));
  await waitFor('four rounds', () => heartbeats.callCount() + keeps.callCount() >= 4 * readers.length);
  const [own, combined] = [heartbeats.callCount(), keeps.callCount()];
  assert.ok(own < combined, `${own} own and ${combined} combined heartbeats`);
  await stub.publish({ topic: 'quiet', messages: [{ text: 'tea' }] });
  for (const { rejoined, messages } of await Promise.all(pulls))
    assert.deepEqual([rejoined, messages.length], [false, 1]);
});
