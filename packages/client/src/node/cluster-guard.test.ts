import assert from 'node:assert/strict';
import { test } from 'node:test';
import { DomainError } from '@fleetmq/shared';
import { ClusterGuard } from './cluster-guard.ts';

const old = { clusterId: 'old', serverCount: 3 };
const lone = { clusterId: 'new', serverCount: 1 };
const down = new DomainError('NOT_AVAILABLE', 'down');

/** Each address has a new connection whenever it gets a new response. */
function guarded(t) {
  t.mock.method(process, 'emitWarning', () => undefined);
  const responses = new Map();
  const urls = ['http://a', 'http://b', 'http://c'];
  let asked = 0;
  const unaryAt = (url) => async () => {
    asked++;
    if (responses.get(url).response instanceof Error) throw responses.get(url).response;
    return responses.get(url).response;
  };
  const guard = new ClusterGuard({
    gateways: { urls },
    channelTo: (url) => ({ unary: unaryAt(url) }),
    connectionTo: (url) => responses.get(url),
    connectTimeoutMs: 1_000,
  });
  const watch = guard.watch(urls[0]);
  return {
    set: (...all) => all.forEach((response, index) => void responses.set(urls[index], { response })),
    write: () =>
      watch
        .unary(async () => 'written')({ call: { timeoutMs: 60_000 } })
        .catch(({ code }) => code),
    hasRoomForBidi: watch.hasRoomForBidi(() => true),
    asked: () => asked,
  };
}

// Each row has the first address's earlier cluster, and then what the three addresses respond.
for (const [name, before, now, expected] of [
  ['a member', undefined, [old, down, down], 'written'],
  ['a wiped server', undefined, [lone, old, down], 'NOT_AVAILABLE'],
  ['a server that is wiped later', old, [lone, old, old], 'NOT_AVAILABLE'],
  ['a wiped server whose cluster is unreachable', old, [lone, down, down], 'NOT_AVAILABLE'],
  ['a first server that has not grown yet', undefined, [lone, down, down], 'written'],
  ['a lone server with a lone standby', undefined, [lone, { clusterId: 'other', serverCount: 1 }, down], 'written'],
  ['a restored server', old, [{ ...lone, restored: true }, down, down], 'written'],
  ['a restored standby', undefined, [{ ...lone, restored: true }, old, old], 'written'],
  ['a recreated cluster', old, [{ clusterId: 'new', serverCount: 2 }, down, down], 'written'],
  ['a recovered survivor', old, [{ clusterId: 'old', serverCount: 1 }, down, down], 'written'],
  ['a proxy that refuses the question', undefined, [new DomainError('UNIMPLEMENTED', ''), old, old], 'written'],
]) {
  test(`a write to ${name} is ${expected}`, async (t) => {
    const cluster = guarded(t);
    if (before !== undefined) cluster.set(before, before, before);
    if (before !== undefined) assert.equal(await cluster.write(), 'written');
    cluster.set(...now);
    assert.equal(cluster.hasRoomForBidi(), false);
    assert.equal(await cluster.write(), expected);
    assert.equal(cluster.hasRoomForBidi(), expected === 'written');
    assert.equal(process.emitWarning.mock.callCount(), expected === 'written' ? 0 : 1);
  });
}

test('a connection is asked once', async (t) => {
  const cluster = guarded(t);
  cluster.set(old, old, old);
  await Promise.all([cluster.write(), cluster.write()]);
  await cluster.write();
  assert.equal(cluster.asked(), 1);
});
