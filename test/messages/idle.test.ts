/** Counts the calls that idle Pull members cause at a broker, at the feature levels with and without combined heartbeats. */
import assert from 'node:assert/strict';
import { mkdtempDisposableSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { mock, test } from 'node:test';

import { waitFor } from '@fleetmq/shared/testing/wait';
import { startFleet } from '@fleetmq/testkit';
import { GroupCoordinator } from '../../packages/coordinator/src/index.ts';
import { settings as releaseSettings } from '../releases/testing/contents.ts';
import { releases, unpack } from '../releases/testing/release.ts';
import { readerOf, stubOf } from './testing/calls.ts';

const heartbeats = mock.method(GroupCoordinator.prototype, 'heartbeat').mock;
const keeps = mock.method(GroupCoordinator.prototype, 'keep').mock;

for (const level of [20, 21]) {
  test(`at metadata.version ${level}, idle members stay in their groups and get their messages`, async () => {
    using directory = mkdtempDisposableSync(join(tmpdir(), 'fleetmq-idle-'));
    unpack(
      releases().find(({ version }) => version === '0.2.0'),
      directory.path,
    );
    const settings = { ...releaseSettings, broker: { ...releaseSettings.broker, 'groups.heartbeat-ms': 250 } };
    await using fleet = await startFleet({ controllers: 1, brokers: 1, storage: { folder: directory.path }, settings });
    await fleet.client.admin.features.update({ levels: { 'metadata.version': level } });
    await fleet.client.admin.topics.create('quiet');
    await using stub = stubOf(fleet.url);
    const readers = Array.from({ length: 20 }, (_, n) => readerOf(stub, { topic: 'quiet', group: `g${n}` }));
    for (const reader of readers) await reader.pull();
    for (const each of [heartbeats, keeps]) each.resetCalls();
    const pulls = readers.map((reader) => reader.pull({ wait: { seconds: 30n } }));
    await waitFor('four rounds', () => heartbeats.callCount() + keeps.callCount() >= 4 * readers.length);
    const [own, combined] = [heartbeats.callCount(), keeps.callCount()];
    assert.ok(level === 20 ? combined === 0 : own < combined, `${own} own and ${combined} combined heartbeats`);
    await stub.publish({ topic: 'quiet', messages: [{ text: 'tea' }] });
    for (const { rejoined, messages } of await Promise.all(pulls))
      assert.deepEqual([rejoined, messages.length], [false, 1]);
    if (level === 20) await assert.rejects(readers[0].pull({ extend: true }), /metadata.version 21/);
  });
}
