import assert from 'node:assert/strict';
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { homedir, tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, test } from 'node:test';
import { z } from 'zod';
import { configJsonSchema, loadConfig } from './config.ts';
import { listenAddress, setting } from './setting-types.ts';

const schema = z.strictObject({
  rack: z.string().default(''),
  join: z.boolean().default(false),
  level: z.enum(['info', 'warn']).default('info'),
  peers: setting.addresses.optional(),
  listen: z.strictObject({ client: listenAddress(1), ops: listenAddress(2) }),
  limits: z.strictObject({
    'drain-ms': setting.duration({ default: '10s', min: 0, max: '2h' }),
    bytes: setting.size({ default: '1 MiB', min: '4 KiB' }),
    rate: setting.rate({ default: 0, min: 0 }),
    topics: setting.count({ default: 1, min: 1 }),
  }),
});

const directory = mkdtempSync(join(tmpdir(), 'fleetmq-settings-'));
after(() => rmSync(directory, { recursive: true }));
const file = join(directory, 'config.yaml');

function fromFile(content) {
  writeFileSync(file, content);
  return loadConfig({ schema, file }).config;
}
const fromFlags = (...flags) => loadConfig({ schema, flags }).config;

test('a value means the same in the file, the environment and a flag', () => {
  for (const [key, text, expected] of [
    ['limits.drain-ms', '1h30m', 5_400_000],
    ['limits.drain-ms', '250', 250],
    ['limits.bytes', '64 MiB', 67_108_864],
    ['limits.bytes', '0x1000', 4_096],
    ['limits.rate', '4 MB/s', 4_000_000],
    ['limits.topics', '10,000', 10_000],
    ['rack', '01', '01'],
    ['join', 'Yes', true],
    ['join', 'false', false],
    ['level', 'WARN', 'warn'],
    ['peers', 'a:1, b:2,', 'a:1,b:2'],
    ['peers', 'a:1 b:2', 'a:1,b:2'],
    ['peers', '["1@http://a:1/", "2@[::1]:2"]', '1@a:1,2@[::1]:2'],
  ]) {
    const environment = { [`FLEETMQ_${key.replace(/[.-]/g, '_').toUpperCase()}`]: text };
    const configs = [
      fromFile(`${key}: ${text}`),
      loadConfig({ schema, environment }).config,
      fromFlags(`--${key}=${text}`),
      fromFlags(`--${key}`, text),
    ];
    for (const config of configs) {
      const value = key.split('.').reduce((section, name) => section[name], config);
      assert.equal(value, expected, `${key} ${text}`);
    }
  }
  assert.equal(fromFlags('--peers=[::1]:1,[::2]:2').peers, '[::1]:1,[::2]:2');
});

test('a file may be UTF-8 or UTF-16, with any line ending', () => {
  const text = '# Zürich\nrack: zürich\npeers:\n  - a:1\n  - b:2\n';
  const utf16 = (content) => Buffer.from(content, 'utf16le');
  for (const content of [
    text,
    `\ufeff${text}`,
    text.replaceAll('\n', '\r\n'),
    text.replaceAll('\n', '\r'),
    text.replaceAll(' ', '\u00a0'),
    utf16(`\ufeff${text}`),
    utf16(`\ufeff${text}`).swap16(),
  ]) {
    const { rack, peers } = fromFile(content);
    assert.deepEqual([rack, peers], ['zürich', 'a:1,b:2']);
  }
  const utf32 = Buffer.from([0xff, 0xfe, 0, 0, 97, 0, 0, 0]);
  for (const content of [Buffer.from(text, 'latin1'), utf16('rack: a'), utf16('\ufeffrack: \ud800'), utf32]) {
    assert.throws(() => fromFile(content), /cannot be read: it is not UTF-8, or UTF-16 .*; save it as UTF-8$/);
  }
});

test('aliases and merge keys are resolved', () => {
  const merged = fromFile(
    'x-net: &net { host: &ip h, port: 5 }\nrack: *ip\nlisten: { client: *net, ops: { <<: *net, port: 6 } }',
  );
  assert.equal(merged.rack, 'h');
  assert.deepEqual(merged.listen, { client: { host: 'h', port: 5 }, ops: { host: 'h', port: 6 } });
});

test('an invalid value is rejected with its key, origin and cause', () => {
  for (const [content, message] of [
    ['limits:\n  drain-ms: 3h', /^limits.drain-ms = "3h" \(file .*:2\): must be between 0 and 2h$/],
    ['limits: { bytes: 64M }', /^limits.bytes = "64M" .*binary or decimal[^\n]*$/],
    ['limits: { topics: 10.000 }', /no separator for thousands/],
    ['limits: { topics: 2 }\nlimits.topics: 3', /limits.topics is set twice, in .*:1 and .*:2/],
    ['rack:', /rack in .*:1 is empty/],
    ['rack: !env RACK', /Unresolved tag/],
    ['rack: *nowhere', /nowhere/],
    ['peers: &self [*self]', /circular/],
    ['peers: [{ host: a }]', /expected a list of addresses/],
    ['peers: []', /expected a list of addresses/],
    ['rack: a\n---\nrack: b', /multiple documents/],
    ['x-a: &a { prot: 1 }\nlisten:\n  ops: *a', /unknown key listen.ops.prot in .*:3/],
  ]) {
    assert.throws(() => fromFile(content), { code: 'INVALID_CONFIG', message }, content);
  }
  assert.throws(() => fromFlags('--rack', '--join'), { message: '--rack needs a value' });
  assert.throws(() => fromFlags('--limits.bytes', '64', 'MiB'), /unexpected argument "MiB"/);
});

test('the JSON Schema allows units and keeps the range and the default', () => {
  assert.deepEqual(configJsonSchema(schema).properties.limits.properties['drain-ms'], {
    type: ['integer', 'string'],
    minimum: 0,
    maximum: 7_200_000,
    default: 10_000,
  });
});

test('a path that starts with ~/ is in the home directory, unless an earlier release created it as written', (t) => {
  const text = z.string();
  const paths = z.strictObject({ folder: text, 'password-file': text, 'tls-key': text, ca: text, rack: text });
  const file = join(directory, 'paths.yaml');
  writeFileSync(file, 'folder: ~/data\npassword-file: ~/password\nca: ./~backup/ca.crt\nrack: ~/a');
  const load = () => loadConfig({ schema: paths, file, flags: ['--tls-key=~/tls.key'] }).config;
  const previous = process.cwd();
  t.after(() => process.chdir(previous));
  process.chdir(directory);
  const [folder, password, key] = ['data', 'password', 'tls.key'].map((name) => join(homedir(), name));
  assert.deepEqual(load(), { folder, 'password-file': password, 'tls-key': key, ca: './~backup/ca.crt', rack: '~/a' });
  mkdirSync('~/data', { recursive: true });
  assert.equal(load().folder, '~/data');
  const other = () => loadConfig({ schema: paths, file, flags: ['--tls-key=a', '--folder=~root/x'] }).config.folder;
  assert.throws(other, { code: 'INVALID_CONFIG', message: /cannot expand ~root in ~root\/x/ });
  mkdirSync('~root/x', { recursive: true });
  assert.equal(other(), '~root/x');
});
