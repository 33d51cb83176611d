/** The archives' declarations compile without `skipLibCheck`, for ES2022, the oldest target that the manual promises. */
import assert from 'node:assert/strict';
import { globSync, mkdirSync, symlinkSync } from 'node:fs';
import { basename, join } from 'node:path';
import { before, test } from 'node:test';
import { root, runTool } from '../../scripts/tools.ts';
import { version } from '../../scripts/version.ts';
import { builtArchives, Project } from './testing/user.ts';

const project = new Project();
const modules = join(project.directory, 'node_modules');

const portable = ['', '/node', '/web', '/page', '/tracing', '/outbox'].map((path) => `client${path}`);
const forNode = [...portable, 'testkit', 'nestjs'];

/** Each with a workspace package that has installed it. */
const libraries = {
  '@bufbuild/protobuf': 'client',
  '@opentelemetry/api': 'client',
  '@types/node': 'client',
  '@nestjs/common': 'nestjs',
  '@nestjs/core': 'nestjs',
};

before(async () => {
  for (const archive of globSync(join(builtArchives, `fleetmq-*-${version}.tgz`))) {
    const directory = join(modules, '@fleetmq', basename(archive, `-${version}.tgz`).slice('fleetmq-'.length));
    mkdirSync(directory, { recursive: true });
    await project.run(`tar xzf "${archive}" -C "${directory}" --strip-components=1`);
  }
  // Any other library that a declaration imports is missing, as it would be for users.
  for (const [name, owner] of Object.entries(libraries)) {
    mkdirSync(join(modules, name, '..'), { recursive: true });
    symlinkSync(join(root, 'packages', owner, 'node_modules', name), join(modules, name));
  }
});

async function assertCompiles(file, entries, compilerOptions) {
  project.write(file, entries.map((entry, index) => `export * as entry${index} from '@fleetmq/${entry}';`).join('\n'));
  const options = { noEmit: true, strict: true, skipLibCheck: false, ...compilerOptions };
  project.write('tsconfig.json', JSON.stringify({ compilerOptions: options, files: [file] }));
  const { code, output } = await runTool('tsc', ['-p', '.'], { folder: project.directory });
  assert.equal(code, 0, output);
}

const target = 'es2022';
const node = { target, module: 'nodenext', types: ['node'] };

for (const file of ['app.mts', 'app.cts']) {
  test(`${file} compiles for ${target} without the DOM library`, () =>
    assertCompiles(file, forNode, { ...node, lib: [target] }));
}

for (const [name, entries] of Object.entries({ 'every client': portable, 'the page client': ['client/page'] })) {
  test(`${name} compiles for ${target} in a bundler's project without Node's types`, () =>
    assertCompiles('page.ts', entries, { target, module: 'preserve', types: [] }));
}
