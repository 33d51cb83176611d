import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ClientHosts } from './client-hosts.ts';

const hosts = new ClientHosts(['10.0.0.0/24', '::ffff:10.1.0.1', 'fd00::/8']);
const call = (address, forwarded) => ({ connection: { address }, header: () => forwarded });

test('the client is the last forwarded address that is not a trusted proxy', () => {
  for (const [forwarded, expected] of [
    ['192.0.2.1', '192.0.2.1'],
    ['192.0.2.9, 192.0.2.1', '192.0.2.1'],
    ['garbage,192.0.2.1 ,\t10.0.0.2, 10.1.0.1, fd00::2', '192.0.2.1'],
    ['192.0.2.1:4711', '192.0.2.1'],
    ['::FFFF:192.0.2.1, ::ffff:10.0.0.2', '192.0.2.1'],
    ['2001:DB8:0::1', '2001:db8::1'],
    ['[2001:db8::1]', '2001:db8::1'],
    ['[2001:db8::1]:4711', '2001:db8::1'],
    ['10.0.0.3, 10.0.0.2', '10.0.0.3'],
  ]) {
    for (const peer of ['10.0.0.1:5', '[::ffff:10.0.0.1]:5', '10.1.0.1:5', '[fd00::1]:5'])
      assert.equal(hosts.hostOf(call(peer, forwarded)), expected, `${forwarded} from ${peer}`);
  }
});

test('a missing or invalid header yields the peer', () => {
  for (const forwarded of [undefined, '', '192.0.2.1,', '192.0.2.1, unknown', '192.0.2.256', '*', 'x, 10.0.0.2'])
    assert.equal(hosts.hostOf(call('10.0.0.1:5', forwarded)), '10.0.0.1', forwarded);
});

test('the header of any other peer is ignored', () => {
  assert.equal(hosts.hostOf(call('10.0.1.1:5', '192.0.2.1')), '10.0.1.1');
  assert.equal(hosts.hostOf(call('unknown', '192.0.2.1')), 'unknown');
  assert.equal(new ClientHosts([]).hostOf(call('10.0.0.1:5', '192.0.2.1')), '10.0.0.1');
});
