import assert from 'node:assert/strict';
import { mkdtempDisposableSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { clientConfigOf } from './client-config.ts';
import { planGroups } from './group-rules.ts';
import { parseProperties, readNamedText } from './properties.ts';
import { progressOf } from './report.ts';
import { importToResume, isImportable, topicMatcher } from './selection.ts';
import { raisedRetention, translateSettings } from './settings.ts';

const configOf = (text) => clientConfigOf(parseProperties(text));
const sasl = 'security.protocol=SASL_PLAINTEXT\nsasl.mechanism=PLAIN\n';

test('properties are read as Java reads them, however an editor has saved them', () => {
  using directory = mkdtempDisposableSync(join(tmpdir(), 'fleetmq-properties-'));
  const path = join(directory.path, 'client.properties');
  const text = '# a \\\n a = 1 \r\n! b\nb:2\\\n   3\nc 4\\\\\nd\\ e=\\u00e9\\t#\nf\na=ü\\';
  const expected = { a: 'ü', b: '23', c: '4\\', 'd e': 'é\t#', f: '' };
  for (const bytes of [text, `\ufeff${text}`, Buffer.from(`\ufeff${text}`, 'utf16le')]) {
    writeFileSync(path, bytes);
    assert.deepEqual(Object.fromEntries(parseProperties(readNamedText('the file', path))), expected);
  }
  writeFileSync(path, text, 'latin1');
  assert.throws(() => readNamedText('the file', path), /cannot read the file: it is not UTF-8.*save it as UTF-8$/);
});

test('a JAAS entry may quote and escape its values', () => {
  const cases = [
    ['"a;b=c d"', 'a;b=c d'],
    [`'a"b'`, 'a"b'],
    [String.raw`"a\\"b\\\\c"`, 'a"b\\c'],
    ['plain', 'plain'],
    ['"a//b" /* c */', 'a//b'],
  ];
  for (const [written, password] of cases) {
    const config = configOf(
      `${sasl}acks=all\nsasl.jaas.config=x.PlainLoginModule required \\\n username="u" password=${written};`,
    );
    assert.deepEqual(config.sasl, { mechanism: 'PLAIN', username: 'u', password });
  }
});

test('leftover properties are ignored, with a warning if the user may rely on them', () => {
  const cases = [
    ['security.protocol=PLAINTEXT\nssl.truststore.location=/missing\nsasl.mechanism=GSSAPI\nssl.cipher.suites=x', /^$/],
    ['security.protocol=SSL\nsasl.jaas.config=broken\nssl.enabled.protocols=\nssl.provider=SunJSSE', /^$/],
    ['security.protocol=SSL\nssl.cipher.suites=x', /ssl.cipher.suites .* is ignored/],
    ['sasl.password=secret', /no security.protocol/],
  ];
  for (const [text, expected] of cases) assert.match(configOf(text).warnings.join(), expected, text);
});

test('a placeholder is an error only if it is used, and its provider is declared but has no value', () => {
  const login = `${sasl}sasl.username=u\nssl.key.password=\${p:unused}\nsasl.password=\${p:KEY}\n`;
  assert.equal(configOf(login).sasl.password, `\${p:KEY}`);
  const declared = `${login}config.providers=p\nconfig.providers.p.class=x.`;
  assert.throws(() => configOf(`${declared}Vault`), /sasl.password needs the config provider p/);
  assert.throws(() => configOf(`${declared}EnvVarConfigProvider`), /sasl.password refers to .* not set/);
  assert.equal(clientConfigOf(parseProperties(`${declared}EnvVarConfigProvider`), { KEY: '$&' }).sasl.password, '$&');
});

test('a security setting that cannot be applied is refused, without showing a secret', () => {
  const cases = [
    [`${sasl}sasl.jaas.config=x.PlainLoginModule required password="secret;`, /malformed/],
    [`${sasl}sasl.jaas.config=x.Krb5LoginModule required password="secret";`, /login module/],
    [`${sasl}sasl.password=secret`, /username or password is missing/],
    ['security.protocol=SASL_SSL\nsasl.mechanism=OAUTHBEARER', /sasl.mechanism/],
    ['security.protocol=SSL\nssl.keystore.key=secret', /no private key/],
    [`security.protocol=SSL\nssl.truststore.location=${import.meta.dirname}/selection.ts`, /must be a PEM file/],
    ['security.protocol=SSL\nssl.enabled.protocols=TLSv1', /no supported version/],
    ['security.protocol="SSL"', /security.protocol is invalid/],
  ];
  for (const [text, expected] of cases)
    assert.throws(
      () => configOf(text),
      ({ message }) => expected.test(message) && !message.includes('secret'),
      text,
    );
});

test("a topic gets Kafka's effective settings, or the nearest that FleetMQ has", () => {
  const longMax = '9223372036854775807';
  const cases = [
    ['retention.ms', '604800000', 'default', { 'retention.ms': '604800000' }],
    ['retention.ms', '-5', 'topic', { 'retention.ms': '-1' }, /becomes -1/],
    ['retention.ms', longMax, 'topic', { 'retention.ms': '-1' }],
    ['segment.ms', '604800000', 'default', {}],
    ['segment.ms', '100', 'topic', { 'segment.ms': '1000' }, /becomes 1000/],
    [
      'message.timestamp.type',
      'LogAppendTime',
      'broker',
      { 'message.timestamp.type': 'LogAppendTime' },
      /becomes a topic setting/,
    ],
    ['max.message.bytes', '9000000', 'broker', { 'max.message.bytes': '9000000' }, /becomes a topic setting/],
    ['max.message.bytes', '50000000', 'topic', { 'max.message.bytes': '15728640' }, /becomes 15728640/],
    ['min.insync.replicas', '3', 'broker', { 'min.insync.replicas': '1' }, /becomes 1/],
    ['min.insync.replicas', '1', 'default', {}],
    [
      'cleanup.policy',
      'delete,compact',
      'topic',
      { 'cleanup.policy': 'compact,delete', 'retention.granularity': 'segment' },
    ],
    [
      'cleanup.policy',
      '',
      'topic',
      { 'cleanup.policy': 'delete', 'retention.ms': '-1', 'retention.bytes': '-1' },
      /left out/,
    ],
    ['compression.type', 'zstd', 'topic', { 'compression.type': 'zstd' }],
    ['unclean.leader.election.enable', 'true', 'topic', {}, /left out/],
  ];
  for (const [name, value, source, expected, note = /^$/] of cases) {
    const { config, effects } = translateSettings([{ name, value, source }], 1, new Map());
    assert.deepEqual(config, expected, name);
    assert.match(effects.get(name)?.consequence ?? '', note, name);
  }
});

test('retention grows only if it would delete what Kafka has', () => {
  const current = new Map([
    ['cleanup.policy', 'delete'],
    ['retention.ms', '5'],
    ['retention.bytes', '100'],
  ]);
  const cases = [
    [{ 'retention.ms': '4' }, 99, {}],
    [{}, 100, { 'retention.bytes': '151' }],
    [{ 'retention.ms': '-1', 'retention.bytes': '120' }, 100, { 'retention.ms': '-1', 'retention.bytes': '120' }],
  ];
  for (const [inKafka, excessBytes, expected] of cases)
    assert.deepEqual(raisedRetention(current, inKafka, [{ sizeBytes: 150, excessBytes }]), expected);
});

test('selection takes patterns, leaves out internal topics, and continues only one import', () => {
  const selection = { topic: ['a.*', '_*', '__own'], excludeTopic: ['*-tmp'] };
  const names = ['a.b', 'axb', 'a.b-tmp', '_schemas', '__own', '__groups', '__vendor'];
  const taken = names
    .filter(topicMatcher(selection))
    .filter((name) => isImportable({ name, isInternal: false }, selection));
  assert.deepEqual(taken, ['a.b', '_schemas', '__own']);
  const closed = [
    { name: 'a', importId: '1' },
    { name: 'b', importId: '2' },
  ];
  assert.equal(importToResume(closed, new Set(['b', 'c'])), '2');
  assert.throws(() => importToResume(closed, new Set(['a', 'b'])), /1 has a; 2 has b/);
});

test("a pattern takes the topics with two underscores that it names, but not the brokers' own", () => {
  const names = [
    '__amazon_msk_connect_offsets_a',
    '__debezium-heartbeat.a',
    '__amazon_msk_canary',
    '__consumer_offsets',
  ];
  for (const [pattern, count] of [
    ['*', 0],
    ['__amazon_*', 1],
    ['*offsets*', 1],
    ['__*', 2],
  ]) {
    const taken = names.filter((name) => isImportable({ name, isInternal: false }, { topic: ['*', pattern] }));
    assert.deepEqual(taken, names.slice(0, count), pattern);
  }
});

test("a group's offset past the end is lowered, and what may surprise gets a note", () => {
  const offsets = [1, 5, 12].map((offset) => ({
    topic: 't',
    partition: 0,
    offset,
    metadata: 'm'.repeat(offset * 400),
  }));
  const facts = {
    extents: new Map([['t-0', { startOffset: 2, endOffset: 9 }]]),
    existing: new Set(['g']),
  };
  const { groups, notes } = planGroups(
    [
      { groupId: 'g', hasMembers: true, offsets },
      { groupId: '', offsets },
    ],
    facts,
  );
  assert.deepEqual(
    groups.map((group) => group.offsets.map(({ offset, metadata }) => [offset, metadata.length])),
    [
      [
        [1, 400],
        [5, 2_000],
        [9, 0],
      ],
    ],
  );
  assert.match(notes.join('\n'), /members.*exist here.*below the log's start.*past the log's end.*metadata.*IDs/s);
});

test('progress does not claim to have caught up before it knows where Kafka ends', () => {
  const known = { extent: { startOffset: 0, endOffset: 8 }, lag: 2, copiedRecords: 6 };
  assert.deepEqual(progressOf([known]), { share: 0.75, text: '6 records copied, 2 offsets behind' });
  for (const partitions of [[], [known, { lag: 0, copiedRecords: 0 }]])
    assert.doesNotMatch(progressOf(partitions).text, /behind/);
});

test('a group with a long ID is imported unless it exceeds the limit', () => {
  const offsets = [{ topic: 't', partition: 0, offset: 1, metadata: '' }];
  const groups = [249, 250, 1_025].map((length) => ({ groupId: 'g'.repeat(length), offsets }));
  const extents = new Map([['t-0', { startOffset: 0, endOffset: 9 }]]);
  const imported = planGroups(groups, { extents, existing: new Set() }).groups;
  assert.deepEqual(
    imported.map(({ groupId }) => groupId.length),
    [249, 250],
  );
});
