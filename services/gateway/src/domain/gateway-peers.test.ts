import assert from 'node:assert/strict';
import { test } from 'node:test';
import { GatewayPeers } from './gateway-peers.ts';

const groups = Array.from({ length: 40 }, (_, index) => `g${index}`);
const at = (host) => ({ host, port: 7600 });
const peer = (host, ageMs = 0, more = {}) => ({
  incarnationId: host,
  addresses: [{ listener: 'client', ...at(host) }],
  stopping: false,
  presentSinceMs: 1,
  ageMs,
  ...more,
});
const hostsOf = (brokers) =>
  brokers
    .map(({ host }) => host)
    .sort()
    .join('');
const leadersOf = (brokers) => Array.from({ length: 300 }, (_, partition) => brokers.brokerOf('t', partition).host);

function viewOf(own, listed, { nowMs = 0, listener = 'client' } = {}) {
  const peers = new GatewayPeers(own);
  peers.announce(0, 1);
  peers.onResponse(listed, 0);
  return peers.brokers(listener, at(own), false, nowMs);
}

test('gateways agree on leaders, share them evenly, and move only those of one that is silent or stopping', () => {
  const views = [...'abc'].map((own) =>
    viewOf(
      own,
      [...'cab'].map((host) => peer(host)),
    ),
  );
  const before = leadersOf(views[0]);
  for (const view of views) assert.deepEqual(leadersOf(view), before);
  for (const host of 'abc') assert.ok(before.filter((each) => each === host).length > 75);
  for (const group of groups) assert.equal(views.filter((view) => view.lists(group)).length, 1);
  for (const gone of [peer('c', 3_500), peer('c', 0, { stopping: true })]) {
    const after = viewOf('a', [peer('b'), gone]);
    assert.equal(hostsOf(after.all), 'ab');
    assert.ok(leadersOf(after).every((host, partition) => [host, 'c'].includes(before[partition])));
  }
});

test('a gateway that reaches no node keeps its peers and stays listed, but leads nothing', () => {
  const view = viewOf('a', [peer('b')], { nowMs: 600_000 });
  assert.deepEqual([hostsOf(view.all), new Set(leadersOf(view))], ['ab', new Set('b')]);
  assert.deepEqual(new Set(leadersOf(viewOf('a', [], { nowMs: 600_000 }))), new Set('a'));
});

test('gateways at one address are one broker, and each listener has its own addresses', () => {
  assert.equal(viewOf('a', [peer('a', 0, { incarnationId: 'other' })]).all.length, 1);
  assert.equal(hostsOf(viewOf('a', [peer('b')], { listener: 'kafka' }).all), 'a');
});

test('a restarted gateway returns, although an outdated node still lists its old incarnation', () => {
  const peers = new GatewayPeers('a');
  peers.onResponse([peer('b', 0, { stopping: true })], 0);
  peers.onResponse([peer('b')], 100);
  assert.equal(hostsOf(peers.brokers('client', at('a'), false, 100).all), 'a');
  peers.onResponse([peer('b', 0, { incarnationId: 'new' })], 200);
  assert.equal(hostsOf(peers.brokers('client', at('a'), false, 200).all), 'ab');
});

test('each group is listed once, by a gateway that every client knows, through starts, restarts and breaks', () => {
  const gateways = new Map();
  const directory = new Map();
  let nowMs = 0;
  /** The named gateways announce themselves for a while. Returns those of them that then list groups. */
  const listersAmong = (hosts, seconds = 20) => {
    for (let second = 0; second < seconds; second++) {
      nowMs += 1_000;
      for (const host of hosts) {
        const peers = gateways.get(host) ?? new GatewayPeers(host);
        gateways.set(host, peers);
        directory.set(host, { ...peers.announce(nowMs, nowMs), atMs: nowMs });
        const listed = [...directory].map(([name, { atMs, ...more }]) => peer(name, nowMs - atMs, more));
        peers.onResponse(listed, nowMs);
      }
    }
    const views = [...hosts].map((host) => gateways.get(host).brokers('client', at(host), false, nowMs));
    const listed = views.map((view) => groups.filter((group) => view.lists(group)));
    assert.deepEqual(listed.flat().sort(), groups.toSorted());
    return [...hosts].filter((_, index) => listed[index].length > 0).join('');
  };
  assert.equal(listersAmong('ab'), 'ab');
  assert.equal(listersAmong('abc'), 'ab');
  assert.equal(listersAmong('abc', 360), 'abc');
  const rollingRestart = ['bc', 'abc', 'ac', 'abc', 'ab', 'abc'];
  assert.deepEqual(
    rollingRestart.map((hosts) => listersAmong(hosts)),
    ['bc', 'bc', 'c', 'c', 'a', 'a'],
  );
});
