/** The archives' declarations compile without `skipLibCheck`, for ES2022, the oldest target that the manual promises. */
import assert from 'node:assert/strict';
import { globSync, mkdirSync, readFileSync, symlinkSync } from 'node:fs';
import { basename, join } from 'node:path';
import { before, test } from 'node:test';
import { root, runTool } from '../../scripts/tools.ts';
import { version } from '../../scripts/version.ts';
import { builtArchives, Project } from './testing/user.ts';

const project = new Project();
const modules = join(project.directory, 'node_modules');

/** The entry points for users. The others serve FleetMQ's own tests, and expose Connect's types, which need the DOM library. */
const portable = ['', '/node', '/web', '/page', '/tracing', '/outbox', '/formats'].map((path) => `client${path}`);
const forNode = [...portable, 'testkit', 'nestjs'];

before(async () => {
  for (const archive of globSync(join(builtArchives, `fleetmq-*-${version}.tgz`))) {
    const directory = join(modules, '@fleetmq', basename(archive, `-${version}.tgz`).slice('fleetmq-'.length));
    mkdirSync(directory, { recursive: true });
    await project.run(`tar xzf "${archive}" -C "${directory}" --strip-components=1`);
  }
  const installed = globSync('{packages,services}/*/node_modules/{[a-z]*,@*/*}', { cwd: root });
  const libraries = new Map(installed.map((path) => [path.split('node_modules/')[1], join(root, path)]));
  for (const [name, path] of libraries) {
    if (name.startsWith('@fleetmq/')) continue;
    mkdirSync(join(modules, name, '..'), { recursive: true });
    symlinkSync(path, join(modules, name));
  }
});

function everyEntryOf(name) {
  const { exports } = JSON.parse(readFileSync(join(modules, '@fleetmq', name, 'package.json'), 'utf8'));
  return Object.keys(exports).flatMap((key) => (/\*|\.json$/.test(key) ? [] : [name + key.slice(1)]));
}

async function assertCompiles(file, entries, compilerOptions) {
  project.write(file, entries.map((entry, index) => `export * as entry${index} from '@fleetmq/${entry}';`).join('\n'));
  const options = { noEmit: true, strict: true, skipLibCheck: false, ...compilerOptions };
  project.write('tsconfig.json', JSON.stringify({ compilerOptions: options, files: [file] }));
  const { code, output } = await runTool('tsc', ['-p', '.'], { folder: project.directory });
  assert.equal(code, 0, output);
}

const target = 'es2022';
const node = { target, module: 'nodenext', types: ['node'] };

test(`every entry point compiles for ${target}`, () =>
  assertCompiles('all.mts', ['client', 'testkit', 'nestjs'].flatMap(everyEntryOf), node));

for (const file of ['app.mts', 'app.cts']) {
  test(`${file} compiles for ${target} without the DOM library`, () =>
    assertCompiles(file, forNode, { ...node, lib: [target] }));
}

for (const [name, entries] of Object.entries({ 'every client': portable, 'the page client': ['client/page'] })) {
  test(`${name} compiles for ${target} in a bundler's project without Node's types`, () =>
    assertCompiles('page.ts', entries, { target, module: 'preserve', types: [] }));
}
