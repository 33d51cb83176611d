import assert from 'node:assert/strict';
import { test } from 'node:test';
import { DomainError, silentLogger } from '@fleetmq/shared';
import { CloneGuard } from './clone-guard.ts';
import { Heartbeats } from './heartbeats.ts';

const outages = {
  fails: () => Promise.reject(new DomainError('BACKUP_STORE_FAILED', 'offline')),
  'looks empty': async () => ({ own: [], foreign: [] }),
};

for (const [name, outage] of Object.entries(outages)) {
  test(`the time in which the store ${name} does not count as another copy's silence`, async (t) => {
    let nowMs = 0;
    const foreign = [{ timeMs: 0, periodMs: 60_000 }];
    const list = t.mock.method(Heartbeats.prototype, 'list', async () => ({ own: [], foreign }));
    const remove = t.mock.method(Heartbeats.prototype, 'delete', async () => {});
    const clock = { wallMs: () => nowMs, monotonicMs: () => nowMs };
    const guard = new CloneGuard({ clock, logger: silentLogger, intervalMs: 1_000, retentionMs: 1e6 });
    await assert.rejects(guard.reclaim(), /may still be running/);
    list.mock.mockImplementationOnce(outage);
    await Promise.allSettled([guard.allowsRemoteExpiry()]);
    nowMs = 600_000;
    await assert.rejects(guard.reclaim(), /may still be running/);
    nowMs += 120_000;
    await guard.reclaim();
    assert.equal(remove.mock.callCount(), 1);
  });
}
