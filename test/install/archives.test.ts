/** All the archives of `npm run package`, installed with npm into a project outside the checkout. */
import assert from 'node:assert/strict';
import { globSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { before, test } from 'node:test';
import { publint } from 'publint';
import { formatMessage } from 'publint/utils';
import { root, runTool } from '../../scripts/tools.ts';
import { version } from '../../scripts/version.ts';
import { assertLoadedOnly, listingOldNodeFlag, refusal } from './testing/old-node.ts';
import { assertCommandWorks, builtArchives, installCommand, Project } from './testing/user.ts';

const [project, alone] = [new Project(), new Project()];
const installed = join(project.directory, 'node_modules/@fleetmq');

before(async () => {
  await project.run('npm install @opentelemetry/api@1.10.0 @opentelemetry/sdk-trace@3.2.0');
  await project.run(installCommand('docs/install.md', 'For tests'));
  project.write(
    'embedded.ts',
    `import { codec } from '@fleetmq/client';
     import { startFleet } from '@fleetmq/testkit';

     await using fleet = await startFleet({ controllers: 1, brokers: 1, topics: { orders: { partitions: 3 } } });
     await fleet.client.producer().send('orders', 'one coffee');
     const consumer = fleet.client.consumer({ topic: 'orders', from: 'earliest', until: 'end', value: codec.string });
     for await (const { value } of consumer) console.log(value);
     // @ts-expect-error: this would compile if the types were missing.
     export const wrong: number = fleet.url;`,
  );
});

test("they do not conflict with the project's own OpenTelemetry", () => project.run('npm ls --all'));

test('both commands refuse an old Node in one sentence', async () => {
  for (const bin of ['fleetmq/scripts/fleetmq.mjs', '@fleetmq/cli/bin/fleetmq.mjs']) {
    const { code, stdout, stderr } = await project.attempt(`node ${listingOldNodeFlag} node_modules/${bin} server`);
    assert.deepEqual([code, stderr], [1, `${refusal}\n`]);
    assertLoadedOnly(stdout, ['fleetmq.mjs']);
  }
});

test('the test kit refuses an old Node before it loads the servers', async () => {
  const loads = {
    "import '@fleetmq/testkit'": ['index.js', 'index.cjs'],
    "require('@fleetmq/testkit')": ['index.js', 'index.cjs'],
    "import 'fleetmq/testkit'": ['testkit.js', 'index.js', 'index.cjs'],
  };
  for (const [source, files] of Object.entries(loads)) {
    const name = source.startsWith('import') ? 'old.mjs' : 'old.cjs';
    project.write(name, source);
    const { code, stdout, stderr } = await project.attempt(`node ${listingOldNodeFlag} ${name}`);
    assert.equal(code, 1);
    assert.ok(stderr.includes(`\nError: ${refusal}\n`), stderr);
    assertLoadedOnly(stdout.replaceAll(/^.*\/old\.[cm]js$/gm, ''), files);
  }
});

test('the command of @fleetmq/cli runs server, dev, produce and consume', () =>
  assertCommandWorks(project, 'node_modules/@fleetmq/cli/bin/fleetmq.mjs'));

test('the command is linked, although two archives provide it', async () => {
  assert.ok((await project.run('node_modules/.bin/fleetmq --version')).includes(version));
});

test("the self-contained test kit shares classes with its own client, and serves the project's", async () => {
  project.write(
    'copies.mjs',
    `import { connect, DomainError } from '@fleetmq/client/node';
     import * as bundled from 'fleetmq/client';
     import { startFleet } from 'fleetmq/testkit';

     await using fleet = await startFleet({ controllers: 1, brokers: 1 });
     await using client = await connect({ url: fleet.url });
     const errorOf = ({ admin }) => admin.topics.describe('missing').catch((error) => error);
     console.log((await errorOf(fleet.client)) instanceof bundled.DomainError, (await errorOf(client)) instanceof DomainError);`,
  );
  assert.equal(await project.run('node copies.mjs'), 'true true\n');
});

test('every library of the self-contained archive loads from inside it', async () => {
  const cli = join(project.directory, 'node_modules/fleetmq/dist/cli');
  const manifests = globSync(join(cli, 'node_modules/@fleetmq/*/package.json'));
  const names = new Set(manifests.flatMap((path) => Object.keys(JSON.parse(readFileSync(path, 'utf8')).dependencies)));
  assert.ok(names.has('@aws-sdk/client-s3'));
  // Outside the project, the libraries of the other archives cannot stand in for missing ones.
  await alone.run(`cp -R "${cli}/node_modules" .`);
  // The certificate library needs its polyfill to be loaded first.
  // The library for byte order marks has no main module.
  assert.ok(names.delete('@exodus/bytes'));
  names.add('@exodus/bytes/encoding-lite.js');
  alone.write('load.mjs', ['reflect-metadata', ...names].map((name) => `import '${name}';`).join('\n'));
  await alone.run('node load.mjs');
});

test('the test kit embeds a cluster', async () => {
  assert.equal(await project.run('node embedded.ts'), 'one coffee\n');
});

test('the client, the test kit and the internal packages share their classes', async () => {
  project.write(
    'shared.mjs',
    `import { Client, DomainError } from '@fleetmq/client/node';
     import * as shared from '@fleetmq/shared';
     import { startFleet } from '@fleetmq/testkit';

     await using fleet = await startFleet({ controllers: 1, brokers: 1 });
     const error = await fleet.client.admin.topics.describe('missing').catch((error) => error);
     console.log(fleet.client instanceof Client, error instanceof DomainError, DomainError === shared.DomainError);`,
  );
  assert.equal(await project.run('node shared.mjs'), 'true true true\n');
  const compare = "require('@fleetmq/client').DomainError === require('@fleetmq/shared').DomainError";
  assert.equal(await project.run(`node --no-experimental-require-module -p "${compare}"`), 'true\n');
});

test('the embedding program and the README example pass the type check', async () => {
  project.write('readme.ts', /```ts\n(.*?)```/s.exec(readFileSync(join(root, 'README.md'), 'utf8'))[1]);
  const options =
    '--noEmit --strict --skipLibCheck --module nodenext --target es2024 --lib es2024,esnext.disposable,dom';
  const types = ['--types', 'node', '--typeRoots', join(root, 'test/node_modules/@types')];
  const { code, output } = await runTool('tsc', [...options.split(' '), ...types, 'embedded.ts', 'readme.ts'], {
    folder: project.directory,
  });
  assert.equal(code, 0, output);
});

test('they contain the .proto files, but no tests, fault tools or simulator', () => {
  const protos = (directory) => globSync('proto/**/*.proto', { cwd: directory }).sort();
  assert.deepEqual(protos(join(installed, 'gen')), protos(root));
  const shipped = globSync('**/*.js', { cwd: installed });
  assert.ok(shipped.includes('testkit/src/processes.js'));
  const unwanted = /\.test\.js$|^simulator|^faults|controller\/src\/testing\/(?!sim)|interaction/;
  assert.deepEqual(
    shipped.filter((path) => unwanted.test(path)),
    [],
  );
});

// The client's packages must work with every kind of module resolution. The others are ES modules only.
for (const [name, profile] of Object.entries({
  client: 'strict',
  gen: 'strict',
  nestjs: 'strict',
  testkit: 'esm-only',
})) {
  test(`the types of ${name} resolve (attw, ${profile})`, async () => {
    const attw = '"$CLONE/test/node_modules/@arethetypeswrong/cli/dist/index.js"';
    const archive = `"${builtArchives}"/fleetmq-${name}-*.tgz`;
    await project.run(`node ${attw} --profile ${profile} --no-definitely-typed ${archive}`);
  });
}

test('publint reports no problems', async () => {
  // This leaves out the self-contained archive, in which publint would spend most of its time on other people's libraries.
  const archives = globSync(join(builtArchives, 'fleetmq-[a-z]*.tgz'));
  assert.ok(archives.length > 10);
  for (const archive of archives) {
    const { messages, pkg } = await publint({ pack: { tarball: new Uint8Array(readFileSync(archive)).buffer } });
    assert.deepEqual(
      messages.map((message) => `${pkg.name}: ${formatMessage(message, pkg)}`),
      [],
    );
  }
});
