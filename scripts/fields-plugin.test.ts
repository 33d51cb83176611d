/** Checks the generated tables against what the protobuf library writes, and that Biome refuses a field number without them. */
import assert from 'node:assert/strict';
import { cpSync, globSync, mkdtempDisposableSync, readFileSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { create, toBinary } from '@bufbuild/protobuf';
import { BinaryReader } from '@bufbuild/protobuf/wire';
import { RecordBatchSchema } from '@fleetmq/gen/common/types';
import * as tables from '@fleetmq/gen/fields';
import { root, runTool } from './tools.ts';

test('the tags of a batch, which has every wire type, are those that the library writes', () => {
  const values = {
    magic: 1,
    baseOffset: 1n,
    maxTimestamp: {},
    records: [{}],
    idempotencyKey: 'key',
    leaderEpoch: 1,
    appendTimeMs: 1n,
    usesAppendTime: true,
  };
  for (const [name, value] of Object.entries(values)) {
    const tag = new BinaryReader(toBinary(RecordBatchSchema, create(RecordBatchSchema, { [name]: value }))).uint32();
    assert.equal(tables.RecordBatchTag[name], tag, name);
    assert.equal(tables.RecordBatchField[name], tag >>> 3, name);
  }
});

test('the product uses every table', () => {
  const paths = globSync('{packages,services}/*/{src,wire}/**/*.ts', { cwd: root });
  const source = paths.map((path) => readFileSync(join(root, path), 'utf8')).join('');
  assert.deepEqual(
    Object.keys(tables).filter((name) => !source.includes(name)),
    [],
  );
});

test('Biome refuses each form of a bare field number, and accepts generated ones', async () => {
  const refused = [
    'const cursorField = 4;',
    'const timestampTag = 0x22;',
    'const table: FieldTable<Request> = { 1: readVersion };',
    'writer.varintField(3, offset);',
    'writeText(writer, 2, name);',
    'fieldTag(5, wireVarint);',
    'writeField(target, at, 0x0a, key);',
    'if (field === 3) read();',
    'if (tag !== 0x12) skip();',
  ];
  const accepted = ['writer.varintField(ReceiptField.offset, 1);', 'if (field === ReceiptField.offset) read();'];
  using directory = mkdtempDisposableSync(join(tmpdir(), 'fleetmq-lint-'));
  cpSync(join(root, 'biome/no-bare-field-numbers.grit'), join(directory.path, 'rule.grit'));
  writeFileSync(join(directory.path, 'biome.json'), JSON.stringify({ plugins: ['./rule.grit'] }));
  writeFileSync(join(directory.path, 'sample.ts'), [...refused, ...accepted].join('\n'));
  const flags = ['lint', '--colors=off', '--max-diagnostics=none', 'sample.ts'];
  const { output } = await runTool('biome', flags, { folder: directory.path });
  const lines = [...output.matchAll(/^sample\.ts:(\d+):\d+ plugin/gm)].map(([, line]) => Number(line));
  assert.deepEqual(
    lines.sort((left, right) => left - right),
    refused.map((_, index) => index + 1),
  );
});
