/** All the archives of `npm run package`, installed with npm into a project outside the checkout. */
import assert from 'node:assert/strict';
import { globSync, readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { before, test } from 'node:test';
import { publint } from 'publint';
import { formatMessage } from 'publint/utils';
import { root, runTool } from '../../scripts/tools.ts';
import { version } from '../../scripts/version.ts';
import { assertLoadedOnly, listingOldNodeFlag, refusal } from './testing/old-node.ts';
import { builtArchives, installCommand, Project } from './testing/user.ts';

const [project, alone] = [new Project(), new Project()];

const embedded = `import { startFleet } from '@fleetmq/testkit';

  await using fleet = await startFleet({ controllers: 1, brokers: 1, topics: { orders: { partitions: 3 } } });
  await fleet.client.producer().send('orders', 'one coffee');
  for await (const { value } of fleet.client.consumer({ topic: 'orders', until: 'end' }))
    console.log(new TextDecoder().decode(value ?? undefined));
  // @ts-expect-error: this would compile if the client's types were missing.
  export const wrong: number = fleet.client;`;

before(async () => {
  await project.run(`npm install @opentelemetry/api@1.10.0 @opentelemetry/sdk-trace@3.2.0 "${builtArchives}"/*.tgz`);
  await alone.run(installCommand('docs/install.md', 'For tests'));
});

async function assertCompiles(where: Project, ...files: string[]): Promise<void> {
  const options = '--noEmit --strict --module nodenext --target es2024 --lib es2024,esnext.disposable';
  const types = ['--types', 'node', '--typeRoots', join(root, 'test/node_modules/@types')];
  const { code, output } = await runTool('tsc', [...options.split(' '), ...types, ...files], {
    folder: where.directory,
  });
  assert.equal(code, 0, output);
}

test('there are four', () => {
  const names = ['fleetmq', 'fleetmq-client', 'fleetmq-nestjs', 'fleetmq-testkit'];
  assert.deepEqual(
    readdirSync(builtArchives).sort(),
    names.map((name) => `${name}-${version}.tgz`),
  );
});

test("they do not conflict with the project's own OpenTelemetry", () => project.run('npm ls --all'));

test('the command refuses an old Node in one sentence', async () => {
  const { code, stdout, stderr } = await project.attempt(`node ${listingOldNodeFlag} node_modules/.bin/fleetmq server`);
  assert.deepEqual([code, stderr], [1, `${refusal}\n`]);
  assertLoadedOnly(stdout, ['fleetmq.mjs']);
});

test('the test kit refuses an old Node before it loads the servers', async () => {
  for (const source of ["import '@fleetmq/testkit'", "require('@fleetmq/testkit')", "import 'fleetmq/testkit'"]) {
    const name = source.startsWith('import') ? 'old.mjs' : 'old.cjs';
    project.write(name, source);
    const { code, stdout, stderr } = await project.attempt(`node ${listingOldNodeFlag} ${name}`);
    assert.equal(code, 1);
    assert.ok(stderr.includes(`\nError: ${refusal}\n`), stderr);
    assertLoadedOnly(
      stdout.replaceAll(/^.*\/old\.[cm]js$/gm, ''),
      name === 'old.mjs' ? ['testkit.js', 'testkit.cjs'] : ['testkit.cjs'],
    );
  }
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

test('the test kit works alone, with types', async () => {
  assert.deepEqual(readdirSync(join(alone.directory, 'node_modules/@fleetmq')), ['testkit']);
  alone.write('embedded.ts', embedded);
  alone.write(
    'required.cts',
    `import type { Fleet } from '@fleetmq/testkit';
    // @ts-expect-error: this would compile if the client's types were missing.
    export const wrong = (fleet: Fleet): number => fleet.client;`,
  );
  assert.equal(await alone.run('node embedded.ts'), 'one coffee\n');
  await assertCompiles(alone, 'embedded.ts', 'required.cts');
});

test("the test kit's processes start from its archive, with TLS and a login", async () => {
  alone.write(
    'processes.mjs',
    `import { startTestFleet } from '@fleetmq/testkit';
     await using fleet = await startTestFleet({ controllers: 1, brokers: 1, secure: true });
     console.log((await fleet.client.admin.brokers()).length);`,
  );
  assert.equal(await alone.run('node processes.mjs'), '1\n');
});

test("the test kit uses the classes and types of the project's client", async () => {
  project.write(
    'shared.ts',
    `import { Client, DomainError } from '@fleetmq/client';
     import { startFleet } from '@fleetmq/testkit';

     await using fleet = await startFleet({ controllers: 1, brokers: 1 });
     const client: Client = fleet.client;
     const ofClient = await client.admin.topics.describe('missing').catch((error) => error);
     const ofTestkit = await startFleet({ brokers: 0 }).catch((error) => error);
     console.log(client instanceof Client, ofClient instanceof DomainError, ofTestkit instanceof DomainError);`,
  );
  project.write(
    'shared.cts',
    `import type { Client } from '@fleetmq/client';
    import type { Fleet } from '@fleetmq/testkit';
    export const clientOf = (fleet: Fleet): Client => fleet.client;`,
  );
  assert.equal(await project.run('node shared.ts'), 'true true true\n');
  await assertCompiles(project, 'shared.ts', 'shared.cts');
});

test("the README's example passes the type check", async () => {
  project.write('readme.ts', /```ts\n(.*?)```/s.exec(readFileSync(join(root, 'README.md'), 'utf8'))[1]);
  await assertCompiles(project, 'readme.ts');
});

test('their bundles contain no tests, fault tools or simulator', () => {
  const maps = globSync('node_modules/{fleetmq/dist/cli,@fleetmq/*}/*/*.map', { cwd: project.directory });
  const sources = maps.flatMap((path) => JSON.parse(readFileSync(join(project.directory, path), 'utf8')).sources);
  assert.ok(sources.includes('fleetmq/packages/testkit/src/processes.ts'));
  assert.deepEqual(
    sources.filter((path) => /\.test\.ts$|^fleetmq\/tools\//.test(path)),
    [],
  );
});

for (const name of ['client', 'nestjs', 'testkit']) {
  test(`the types of ${name} resolve with every kind of module resolution (attw)`, async () => {
    const attw = '"$CLONE/test/node_modules/@arethetypeswrong/cli/dist/index.js"';
    await project.run(`node ${attw} --no-definitely-typed "${builtArchives}"/fleetmq-${name}-*.tgz`);
  });
}

test('publint reports no problems', async () => {
  const archives = globSync(join(builtArchives, '*.tgz'));
  for (const archive of archives) {
    const { messages, pkg } = await publint({ pack: { tarball: new Uint8Array(readFileSync(archive)).buffer } });
    // Only TypeScript reads the test kit's lists of imports, and the tests above show that it follows them.
    const problems = messages.filter(({ code }) => code !== 'IMPORTS_FALLBACK_ARRAY_USE');
    assert.deepEqual(
      problems.map((message) => `${pkg.name}: ${formatMessage(message, pkg)}`),
      [],
    );
  }
});
