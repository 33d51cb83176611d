import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { waitFor } from '@fleetmq/shared/testing/wait';
import { ControllerCalls, LatestMetadata, type LatestMetadataOptions, MetadataWatch } from './index.ts';
import { FakeController } from './testing/fake-controller.ts';
import { ports, soon } from './testing/ports.ts';

async function follow(options: Partial<LatestMetadataOptions> = {}) {
  const controller = new FakeController();
  controller.append(1);
  const link = {
    controllers: [{ controllerId: 1, host: 'c', port: 1 }],
    transportOf: () => controller.transport,
    ...ports,
  };
  const watch = new MetadataWatch({ ...link, watcher: 'test' });
  watch.start();
  await watch.waitForVersion(1, soon());
  const latest = new LatestMetadata({ watch, calls: new ControllerCalls(link), ...ports, pauseMs: 0, ...options });
  return { controller, watch, latest, [Symbol.asyncDispose]: () => watch.stop() };
}

describe('the latest metadata', () => {
  test('includes every change from before it was requested', async () => {
    await using here = await follow();
    for (let version = 2; version <= 20; version++) {
      here.controller.append(version);
      assert.equal(await here.latest.reach(), true);
      assert.equal(here.watch.version, version);
    }
  });

  test('is requested once for all waiting callers, and once more for those that arrive during the request', async () => {
    await using here = await follow();
    const held = Promise.withResolvers<void>();
    here.controller.beforeVersion = held.promise;
    const early = Array.from({ length: 100 }, () => here.latest.reach());
    await waitFor('the question is there', () => here.controller.versionCalls === 1);
    const late = Array.from({ length: 100 }, () => here.latest.reach());
    held.resolve();
    await Promise.all([...early, ...late]);
    assert.equal(here.controller.versionCalls, 2);
  });

  test('lookups of unknown names cannot overload the controllers', async () => {
    await using here = await follow({ pauseMs: 40 });
    const sinceMs = performance.now();
    for (let call = 0; call < 4; call++) await here.latest.reach();
    assert.equal(here.controller.versionCalls, 4);
    assert.ok(performance.now() - sinceMs >= 3 * 40 - 5, 'a question per pause');
  });

  test('falls back to the cached metadata if no controller responds in time', async () => {
    await using here = await follow({ patienceMs: 30 });
    here.controller.goDown();
    assert.equal(await here.latest.reach(), false);
    assert.ok(here.controller.versionCalls > 0);
  });
});
