/** `fleetmq proto export` in projects that use buf. test/stubs/languages.test.ts builds such a project with Go. */
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { delimiter, dirname, join } from 'node:path';
import { after, test } from 'node:test';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { execute } from '../testing/terminal.ts';

const tools = fileURLToPath(new URL('../../../../node_modules/.bin', import.meta.url));
const scratch = mkdtempSync(join(tmpdir(), 'fleetmq-buf-'));
after(() => rmSync(scratch, { recursive: true }));

// This stands in for the Go plugins, and keeps the requests that buf sends them.
writeFileSync(join(scratch, 'go'), '#!/bin/sh\ncat >> "$REQUESTS"\n', { mode: 0o755 });

async function sh(cwd, command) {
  const PATH = [scratch, tools, process.env.PATH].join(delimiter);
  const env = { ...process.env, PATH, REQUESTS: join(cwd, 'requests') };
  return (await promisify(execFile)('sh', ['-c', command], { cwd, env })).stdout;
}

function newProject(files) {
  const project = mkdtempSync(join(scratch, 'project-'));
  for (const [path, text] of Object.entries(files)) {
    mkdirSync(dirname(join(project, path)), { recursive: true });
    writeFileSync(join(project, path), text);
  }
  return project;
}

async function exportTo(directory, ...flags) {
  const { code, out, err } = await execute(['proto', 'export', directory, '--only', 'client', ...flags]);
  assert.equal(code, 0, err);
  return out;
}

const ownProto = { 'proto/shop.proto': 'syntax = "proto3";\npackage shop;\n' };
const ownTemplate = { 'buf.gen.yaml': 'version: v2\nplugins: []\n' };
const v2 = (modules = '') => ({ 'buf.yaml': `version: v2\n${modules && `modules: [${modules}]`}` });
const workspace = { 'buf.work.yaml': 'version: v1\ndirectories: [proto]' };

const layouts = [
  ['v2', v2(), 'internal/my stubs'],
  ['v2', v2(), '.'],
  ['v2 with a template', { ...v2(), ...ownTemplate }, '.'],
  ['v2 with modules', v2('{path: proto}'), 'stubs'],
  ['v2 with modules', v2('{path: proto}'), '.'],
  ['v2 with modules', v2('{path: ./proto/}'), 'proto/vendor'],
  ['v2 with includes', v2('{path: ., includes: [proto]}'), 'stubs'],
  ['v2 that excludes the directory', v2('{path: ., excludes: [stubs]}'), 'stubs'],
  ['v2 that excludes the files', v2('{path: proto, excludes: [proto/fleetmq]}'), 'proto'],
  ['v1', { 'buf.yaml': 'version: v1' }, 'stubs'],
  ['v1 with excludes', { 'buf.yaml': 'version: v1\nbuild: {excludes: [stubs]}' }, 'stubs'],
  ['a v1 workspace', workspace, 'proto/vendor'],
  ['a v1 workspace', workspace, '.'],
];

for (const [name, config, path] of layouts) {
  test(`${name}: after exports to ${path}, the project builds, stubs generate, and its files are intact`, async () => {
    const files = { ...config, ...ownProto, 'go.mod': 'module example.com/shop\n' };
    const project = newProject(files);
    const directory = join(project, path);
    await exportTo(directory, '--force');
    const { goCommand } = JSON.parse(await exportTo(directory, '-o', 'json'));
    await Promise.all([sh(project, 'buf build'), sh(directory, goCommand)]);
    const requests = readFileSync(join(directory, 'requests'), 'utf8');
    assert.ok(requests.includes(join('example.com/shop', path, 'fleetmq/client')));
    assert.ok(!requests.includes('shop.proto'));
    for (const [own, text] of Object.entries(files)) assert.equal(readFileSync(join(project, own), 'utf8'), text);
  });
}

test("an export that is then excluded, as it advises, leaves the project's module", async () => {
  const project = newProject({ ...v2(), ...ownProto });
  const directory = join(project, 'stubs');
  assert.match(await exportTo(directory), /exclude .*stubs from that module, and export again with --force/);
  writeFileSync(join(project, 'buf.yaml'), v2('{path: ., excludes: [stubs]}')['buf.yaml']);
  assert.doesNotMatch(await exportTo(directory, '--force'), /exclude/);
  assert.equal(await sh(project, 'buf ls-files'), 'proto/shop.proto\n');
  await sh(directory, 'buf generate');
});

test('an invalid buf.yaml is named, and does not stop the export', async () => {
  for (const text of ['modules: [', 'modules: 7']) {
    const project = newProject({ 'buf.yaml': text });
    assert.match(await exportTo(join(project, 'stubs')), /buf\.yaml was ignored.*modules/);
  }
});
