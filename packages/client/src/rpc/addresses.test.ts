import assert from 'node:assert/strict';
import { test } from 'node:test';
import { parseAddresses } from './addresses.ts';

test('accepts addresses as people type them, and keeps a path', () => {
  for (const [given, urls] of [
    ['localhost:7600', ['http://localhost:7600']],
    [' [::1]:7600\n', ['http://[::1]:7600']],
    ['a:1, https://b,', ['http://a:1', 'https://b']],
    [
      ['a:1,b:2', new URL('https://c/x/')],
      ['http://a:1', 'http://b:2', 'https://c/x'],
    ],
    ['HTTP://Host:80/Staging/@eu//', ['http://host/Staging/@eu']],
    ['host:7600/staging', ['http://host:7600/staging']],
  ]) {
    assert.deepEqual(parseAddresses('url', given), { kind: 'gateway', urls });
  }
});

test('refuses every part that would not be used, without repeating a secret', () => {
  for (const [option, given, reason] of [
    ['url', 'http://user:secret@host:1', /credentials/],
    ['url', 'a:1,user:se,secret@host:1', /credentials/],
    ['url', 'http://host:1/?token=secret', /query/],
    ['url', 'http://host:1/#secret', /fragment/],
    ['brokers', 'host:1/staging', /path/],
    ['url', ' , ', /url is empty/],
    ['url', 7600, /url is 7600/],
    ['url', [undefined], /url is undefined/],
    ...['/api', 'localhost', '7600', ':7600', 'grpc://a:1', 'a:99999', 'http://a/x,y', 'a:1 b:2', 'http:///a'].map(
      (address) => ['url', address, /expected host:port/],
    ),
  ]) {
    assert.throws(
      () => parseAddresses(option, given),
      (error) => error.code === 'INVALID_CONFIG' && reason.test(error.message) && !error.message.includes('secret'),
      String(given),
    );
  }
});
