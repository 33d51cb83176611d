import assert from 'node:assert/strict';
import { test } from 'node:test';
import { GatewayPeers } from './gateway-peers.ts';

const at = (host) => ({ host, port: 7600 });
const peer = (host, ageMs = 0, more = {}) => ({
  incarnationId: host,
  addresses: [{ listener: 'client', ...at(host) }],
  stopping: false,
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
  for (let group = 0; group < 20; group++) assert.equal(views.filter((view) => view.lists(`g${group}`)).length, 1);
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

test('a gateway lists the share of a peer that has joined or returned, until every client knows that peer', () => {
  const groups = Array.from({ length: 40 }, (_, index) => `g${index}`);
  const peers = new GatewayPeers('a');
  const listedAt = (nowMs, listed) => {
    peers.onResponse(listed, nowMs);
    const view = peers.brokers('client', at('a'), false, nowMs);
    return groups.filter((group) => view.lists(group));
  };
  const share = groups.filter((group) => viewOf('a', [peer('b')]).lists(group));
  assert.ok(share.length < groups.length);
  assert.deepEqual(listedAt(0, []), groups);
  assert.deepEqual(listedAt(20_000, [peer('b')]), groups);
  assert.deepEqual(listedAt(380_000, [peer('b')]), share);
  assert.deepEqual(listedAt(390_000, [peer('b', 10_000)]), groups);
  assert.deepEqual(listedAt(391_000, [peer('b')]), groups);
  assert.deepEqual(listedAt(751_000, [peer('b')]), share);
  const stopping = peers.brokers('client', at('a'), true, 751_000);
  assert.deepEqual(
    groups.filter((group) => stopping.lists(group)),
    share,
  );
});
