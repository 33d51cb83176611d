import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { mkdirSync, mkdtempDisposableSync, readFileSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { createFileRegistry, fromBinary } from '@bufbuild/protobuf';
import { FileDescriptorSetSchema } from '@bufbuild/protobuf/wkt';
import * as fc from 'fast-check';
import { compareProtobuf } from './protobuf.ts';
import { protoCase, renderProto } from './testing/proto-cases.ts';

const bufBinary = join(import.meta.dirname, '../../../..', 'node_modules', '.bin', 'buf');
const config = JSON.stringify({ version: 'v2', breaking: { use: ['WIRE_JSON'] } });

function buf(cwd, ...args) {
  const { status, stdout, stderr } = spawnSync(bufBinary, args, {
    cwd,
    encoding: 'utf8',
    maxBuffer: 1 << 28,
  });
  assert.ok(status === 0 || (status === 100 && args[0] === 'breaking'), `buf ${args[0]}: ${stdout}${stderr}`);
  return stdout
    .split('\n')
    .filter(Boolean)
    .map((line) => JSON.parse(line));
}

/** Compiles the sources as the files `0.proto`, `1.proto` and so on, into `NAME.binpb`. */
function build(directory, name, sources) {
  mkdirSync(join(directory, name));
  for (const [index, source] of sources.entries()) writeFileSync(join(directory, name, `${index}.proto`), source);
  buf(directory, 'build', name, '-o', `${name}.binpb`);
  return createFileRegistry(fromBinary(FileDescriptorSetSchema, readFileSync(join(directory, `${name}.binpb`))));
}

const typeOf = (registry, name) => ({ desc: registry.getMessage(name), registry });

/** Reads only the raw descriptors, to stay independent of the code under test. */
function reached(registry, typeName, found = new Set()) {
  if (found.has(typeName)) return found;
  found.add(typeName);
  const { field = [], nestedType = [] } = registry.get(typeName)?.proto ?? {};
  const entries = nestedType.filter((nested) => nested.options?.mapEntry);
  for (const member of [...field, ...entries.flatMap((entry) => entry.field)]) {
    if (member.typeName) reached(registry, member.typeName.slice(1), found);
  }
  return found;
}

/** The name that our finding has for the subject of Buf's annotation, in the type that contains it. */
function subjectOf({ type: rule, message }, line, old, now) {
  if (/^RESERVED_|_JSON_FORMAT$/.test(rule)) return old.typeName;
  // An annotation about a map's key or value has the number within the entry, but the line of the map.
  const number = Number((/ = (\d+)/.exec(line) ?? /"(\d+)"/.exec(message))[1]);
  const member = [old, now].flatMap((type) => type.fields ?? type.values).find((member) => member.number === number);
  return `${old.typeName}.${member.name}`;
}

test('the findings are those of buf breaking with WIRE_JSON', async (t) => {
  using scratch = mkdtempDisposableSync(join(tmpdir(), 'fleetmq-buf-'));
  const cases = await fc.sample(protoCase, 400);
  const [oldSources, newSources] = ['before', 'after'].map((side) =>
    cases.map((pair, index) => renderProto(`p${index}`, pair[side])),
  );
  const [before, after] = [build(scratch.path, 'before', oldSources), build(scratch.path, 'after', newSources)];
  const annotations = buf(
    scratch.path,
    'breaking',
    'after.binpb',
    '--against=before.binpb',
    '--error-format=json',
    `--config=${config}`,
  );
  const byFile = Map.groupBy(annotations, ({ path }) => path);
  const exercised = new Set();
  const counts = { compatible: 0, unreached: 0 };
  for (const index of cases.keys()) {
    const root = `p${index}.Root`;
    const shared = reached(before, root).intersection(reached(after, root));
    const reported = byFile.get(`${index}.proto`) ?? [];
    const expected = reported.flatMap((annotation) => {
      const line = newSources[index].split('\n')[annotation.start_line - 1];
      // A map's entry inherits the JSON support of its message, which is reported itself.
      if (/^Message "\w+Entry" changed JSON/.test(annotation.message)) return [];
      const typeName = `p${index}.${line.split('// ')[1]}`;
      assert.ok(after.get(typeName), `${JSON.stringify(annotation)}\n${newSources[index]}`);
      if (!shared.has(typeName)) return [];
      return [`${annotation.type} ${subjectOf(annotation, line, before.get(typeName), after.get(typeName))}`];
    });
    const findings = compareProtobuf(typeOf(before, root), typeOf(after, root));
    const actual = new Set(findings.map(({ rule, field }) => `${rule} ${field}`));
    const difference = [...actual.symmetricDifference(new Set(expected))];
    const context = [difference, oldSources[index], newSources[index], ...reported.map(({ message }) => message)];
    assert.equal(difference.length, 0, context.join('\n\n'));
    for (const { rule } of findings) exercised.add(rule);
    if (findings.length === 0 && oldSources[index] !== newSources[index]) counts.compatible++;
    if (findings.length === 0 && reported.length > 0) counts.unreached++;
  }
  const rules = buf(
    scratch.path,
    'config',
    'ls-breaking-rules',
    '--configured-only',
    '--format=json',
    `--config=${config}`,
  );
  // Releases have accepted a changed JSON name of an enum value, so FleetMQ does not apply that rule.
  const relevant = rules.map(({ id }) => id).filter((id) => !/^(RPC_|FILE_|ENUM_VALUE_SAME_JSON_NAME$)/.test(id));
  assert.deepEqual([...exercised].sort(), relevant.sort());
  assert.ok(counts.compatible >= 20 && counts.unreached > 0, JSON.stringify(counts));
  t.diagnostic(`${cases.length} cases, ${counts.compatible} of them changed compatibly`);
});

test('a finding names the field and gives a remedy that works', () => {
  using scratch = mkdtempDisposableSync(join(tmpdir(), 'fleetmq-buf-'));
  const [proto3, edition] = ['syntax = "proto3";', 'edition = "2023";'];
  const versions = [
    [proto3, 'int32 quantity = 1;', ''],
    [edition, 'int32 quantity = 1;', ''],
    [proto3, 'reserved 5 to 9; reserved "note";', 'reserved 6 to 7;'],
    [proto3, 'int32 quantity = 1;', 'int32 quantity = 2;'],
    [proto3, 'int32 quantity = 1;', 'string quantity = 1;'],
  ];
  const compile = (name, bodyOf) => {
    const sources = versions.map(
      (version, i) => `${version[0]} package p${i}; message Order { ${bodyOf(version, i)} }`,
    );
    const registry = build(scratch.path, name, sources);
    return versions.map((_, index) => typeOf(registry, `p${index}.Order`));
  };
  const before = compile('before', (version) => version[1]);
  const compare = (after) => after.map((now, i) => compareProtobuf(before[i], now).map(({ message }) => message));
  const messages = compare(compile('after', (version) => version[2]));
  assert.deepEqual(
    messages.map(([first]) => first),
    [
      'p0.Order.quantity was deleted without reserving its number; add `reserved 1;` to p0.Order',
      'p1.Order.quantity was deleted without reserving its number; add `reserved 1;` to p1.Order',
      'p2.Order no longer reserves 5; restore `reserved 5;` and do not reuse it',
      'p3.Order.quantity has a different number; restore the number 1',
      'p4.Order.quantity changed its type from int32 to string; restore the type, or replace the field with one that has a new name and number, and reserve 1 and "quantity"',
    ],
  );
  const advice = (index) => messages[index].map((message) => /`(.*)`/.exec(message)[1]).join(' ');
  const byHand = { 3: 'int32 quantity = 1;', 4: 'string amount = 2; reserved 1; reserved "quantity";' };
  const repaired = compile('repaired', (version, index) => byHand[index] ?? version[2] + advice(index));
  assert.deepEqual(compare(repaired).flat(), []);

  const [renamed, ...others] = compareProtobuf(before[0], before[2]);
  assert.deepEqual([renamed.rule, renamed.field, others], ['FILE_SAME_PACKAGE', 'p0.Order', []]);
});
