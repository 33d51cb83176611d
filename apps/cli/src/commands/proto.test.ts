import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { existsSync, mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, test } from 'node:test';
import { fileURLToPath } from 'node:url';
import { execute } from '../testing/terminal.ts';

const root = fileURLToPath(new URL('../../../..', import.meta.url));
const scratch = mkdtempSync(join(tmpdir(), 'fleetmq-proto-'));
after(() => rmSync(scratch, { recursive: true }));

const newDirectory = () => mkdtempSync(join(scratch, 'app-'));
const exportTo = (...args) => execute(['proto', 'export', ...args]);

/** Returns the descriptors of the files in a directory, by path. */
function compile(cwd) {
  const args = ['build', '--exclude-imports', '--exclude-source-info', '-o', '-#format=json'];
  const { file } = JSON.parse(execFileSync(join(root, 'node_modules/.bin/buf'), args, { cwd, maxBuffer: 1e8 }));
  return new Map(file.map(({ name, dependency, ...descriptor }) => [name, descriptor]));
}

test("the export compiles, and differs from the contract's client-facing files only in its paths", async () => {
  const directory = newDirectory();
  const { code, err } = await exportTo(directory);
  assert.equal(code, 0, err);
  assert.deepEqual(readdirSync(directory).sort(), ['buf.gen.yaml', 'fleetmq', 'grpc-service-config.json']);
  assert.deepEqual(readdirSync(join(directory, 'fleetmq')).sort(), [
    'client',
    'common',
    'controller',
    'streaming',
    'v1',
  ]);
  const contract = compile(root);
  const exported = compile(directory);
  for (const [path, descriptor] of exported)
    assert.deepEqual(descriptor, contract.get(path) ?? contract.get(path.replace('fleetmq/', '')), path);
  const wanted = [...contract.keys().filter((path) => path.startsWith('client/')), 'controller/admin.proto'];
  for (const path of wanted) assert.ok(exported.has(`fleetmq/${path}`), path);
});

test('a selection has only its services, what they import, and the details of errors', async () => {
  const expected = {
    v1: 'common/errors common/status v1/fleetmq',
    client:
      'client/consumer client/metadata client/producer common/errors common/metadata common/schema common/status common/types',
  };
  for (const [selection, names] of Object.entries(expected)) {
    const directory = newDirectory();
    await exportTo(directory, '--only', selection);
    const paths = names.split(' ').map((name) => `fleetmq/${name}.proto`);
    assert.deepEqual([...compile(directory).keys()].sort(), paths);
  }
});

test('it writes nothing if a file would change, unless it is forced', async () => {
  const directory = newDirectory();
  const own = join(directory, 'grpc-service-config.json');
  writeFileSync(own, 'mine');
  const refused = await exportTo(directory);
  assert.equal(refused.code, 2);
  assert.match(refused.err, /would change .*grpc-service-config\.json.*--force/s);
  assert.deepEqual(readdirSync(directory), ['grpc-service-config.json']);
  assert.equal(readFileSync(own, 'utf8'), 'mine');

  assert.equal((await exportTo(directory, '--force')).code, 0);
  assert.equal(readFileSync(own, 'utf8'), readFileSync(join(root, 'proto/grpc-service-config.json'), 'utf8'));
  assert.equal((await exportTo(directory)).code, 0, 'the same export changes nothing');
});

test('the Go package comes from the option, or else from the nearest go.mod', async () => {
  const module = newDirectory();
  writeFileSync(join(module, 'go.mod'), '// The shop.\nmodule example.com/shop\n\ngo 1.27\n');
  const cases = [
    [[module], 'example.com/shop'],
    [[join(module, 'internal/stubs')], 'example.com/shop/internal/stubs'],
    [[join(module, 'other'), '--go-package', 'example.com/other'], 'example.com/other'],
  ];
  for (const [args, expected] of cases) {
    await exportTo(...args);
    assert.equal(/value: "(.*)"/.exec(readFileSync(join(args[0], 'buf.gen.yaml'), 'utf8'))[1], expected);
  }
  assert.match((await exportTo(newDirectory())).out, /no go\.mod was found/);
});

test('bad input gets an error that names it', async () => {
  const directory = newDirectory();
  writeFileSync(join(directory, 'file'), '');
  mkdirSync(join(directory, 'blocked'));
  writeFileSync(join(directory, 'blocked/fleetmq'), '');
  const cases = [
    [[join(directory, 'file')], /file" is not a directory/],
    [[join(directory, 'file/below')], /not a directory.*file\/below/],
    [[join(directory, 'blocked')], /not a directory.*blocked\/fleetmq/],
    [[join(directory, 'new'), '--go-package', 'a b'], /'a b' is invalid.*Go import path/],
    [[join(directory, 'new'), '--only', 'v2'], /'v2' is invalid.*v1, client/],
  ];
  for (const [args, expected] of cases) {
    const { code, err } = await exportTo(...args);
    assert.notEqual(code, 0);
    assert.match(err, expected);
  }
  assert.ok(!existsSync(join(directory, 'new')));
});
