/** The client alone, installed as its README says, in each of the ways that applications load it. */
import assert from 'node:assert/strict';
import { existsSync, globSync, readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import * as client from '@fleetmq/client';
import { type Fleet, startFleet } from '@fleetmq/testkit';
import { build } from 'esbuild';
import { root } from '../../scripts/tools.ts';
import { oldNodeFlag, refusal } from './testing/old-node.ts';
import { installCommand, Project } from './testing/user.ts';

const [project, withoutPackages] = [new Project(), new Project()];
const codecs = ['none', 'lz4', 'snappy', 'zstd'];
const roundTrips = codecs.map((codec) => `${codec} true\n`).join('');
let fleet: Fleet;

const program = (url) => `
  (async () => {
    const client = await connect({ url: '${url}' });
    const value = 'a long and repetitive text '.repeat(5000);
    for (const compression of ${JSON.stringify(codecs)}) {
      const { offset } = await client.producer({ compression }).send('texts', value, { key: Buffer.from('key') });
      const consumer = client.consumer({ topic: 'texts', from: offset, until: 'end', value: codec.string });
      for await (const record of consumer) console.log(compression, record.value === value);
    }
    await client.close();
  })();`;

before(async () => {
  const install = installCommand('packages/client/README.md', 'Install');
  const { code, stderr } = await project.attempt(`npm_config_loglevel=warn ${install}`);
  assert.equal(code, 0, stderr);
  assert.doesNotMatch(stderr, /npm warn (EBADENGINE|ERESOLVE|deprecated)/);
  fleet = await startFleet({ controllers: 1, brokers: 1, topics: { texts: { partitions: 1 } } });
  project.write('app.mjs', `import { codec, connect } from '@fleetmq/client';${program(fleet.url)}`);
  project.write('app.cjs', `const { codec, connect } = require('@fleetmq/client');${program(fleet.url)}`);
});
after(() => fleet[Symbol.asyncDispose]());

async function assertRoundTrips(where, args) {
  assert.deepEqual(await where.attempt(`node ${args}`), { code: 0, stdout: roundTrips, stderr: '' });
}

async function bundle(format, where) {
  const outfile = join(where.directory, format === 'esm' ? 'bundle.mjs' : 'bundle.cjs');
  const entryPoints = [join(project.directory, 'app.mjs')];
  const { warnings } = await build({ entryPoints, outfile, format, bundle: true, platform: 'node' });
  assert.deepEqual(warnings, []);
  return outfile;
}

test('the archive needs no other FleetMQ package and no server library', () => {
  const modules = join(project.directory, 'node_modules');
  assert.deepEqual(readdirSync(join(modules, '@fleetmq')), ['client']);
  assert.deepEqual(
    ['pino', 'zod', 'yaml', 'jose'].filter((name) => existsSync(join(modules, name))),
    [],
  );
  // Without its addons, the client would still pass the other tests, but run slowly.
  for (const addon of ['@node-rs/crc32', 'lz4-napi', 'snappy']) assert.ok(existsSync(join(modules, addon)), addon);
});

test("the example in the client's README runs", async () => {
  const readme = readFileSync(join(root, 'packages/client/README.md'), 'utf8');
  const [, source, output] = /```[jt]s\n(.*?)```\n\n```text\n(.*?)```/s.exec(readme);
  project.write('orders.mjs', source.replace('http://127.0.0.1:7600', fleet.url));
  assert.deepEqual(await project.attempt('node orders.mjs'), { code: 0, stdout: output, stderr: '' });
});

test('connect() refuses an old Node in one sentence', async () => {
  const connect = "require('@fleetmq/client').connect().catch((error) => console.log(error.code, error.message))";
  for (const flag of ['', '--no-experimental-require-module'])
    assert.equal(await project.run(`node ${oldNodeFlag} ${flag} -e "${connect}"`), `INVALID_CONFIG ${refusal}\n`);
});

test('import', () => assertRoundTrips(project, 'app.mjs'));

test('require()', () => assertRoundTrips(project, 'app.cjs'));

test('require() in a loader without ES modules', () =>
  assertRoundTrips(project, '--no-experimental-require-module app.cjs'));

test('passwords work in a loader without import(), such as Jest', async () => {
  project.write(
    'password.cjs',
    `const Module = require('node:module');
    Module.prototype._compile = function (source, filename) {
      const run = require('node:vm').compileFunction(source, ['exports', 'require', 'module', '__filename']);
      run(this.exports, Module.createRequire(filename), this, filename);
    };
    require('@fleetmq/client/node').connect({ url: '${fleet.url}' }).then(async (client) => {
      await client.admin.users.set('ann', 'secret', { iterations: 4096 });
      console.log((await client.admin.users.list())[0].name);
      await client.close();
    });`,
  );
  assert.equal(await project.run('node --no-experimental-require-module password.cjs'), 'ann\n');
});

test('require() and import share one copy', async () => {
  const compare =
    "import('@fleetmq/client').then(({ Client }) => console.log(Client === require('@fleetmq/client').Client))";
  assert.equal(await project.run(`node -e "${compare}"`), 'true\n');
});

for (const format of ['esm', 'cjs']) {
  test(`an esbuild bundle (${format}) without node_modules`, async () => {
    await assertRoundTrips(withoutPackages, await bundle(format, withoutPackages));
  });
}

test('a browser bundle builds without the optional peer @opentelemetry/api, which only tracing needs', async () => {
  const bundleOf = (contents) =>
    build({ stdin: { contents, resolveDir: project.directory }, bundle: true, write: false, logLevel: 'silent' });
  for (const entry of ['@fleetmq/client', '@fleetmq/client/web']) {
    assert.deepEqual((await bundleOf(`export { connect } from '${entry}'`)).warnings, []);
  }
  await assert.rejects(bundleOf("export * from '@fleetmq/client/tracing'"), /Could not resolve "@opentelemetry\/api"/);
  const { peerDependenciesMeta } = JSON.parse(
    readFileSync(join(project.directory, 'node_modules/@fleetmq/client/package.json'), 'utf8'),
  );
  assert.deepEqual(peerDependenciesMeta['@opentelemetry/api'], { optional: true });
});

test('jsdom', async () => {
  await assertRoundTrips(project, `"$CLONE/test/install/testing/in-jsdom.ts" ${await bundle('cjs', project)}`);
});

test('the Node client has none of the server runtime', () => {
  const maps = globSync(join(project.directory, 'node_modules/@fleetmq/client/node/*.map'));
  const sources = maps.flatMap((path) => JSON.parse(readFileSync(path, 'utf8')).sources);
  assert.ok(sources.includes('fleetmq/packages/rpc/src/lane/client.ts'));
  const ofServers = /\/(pino|zod|yaml|fastify)\/|runtime\/(config|disk|ops)\/|rpc\/src\/server\/rpc-/;
  assert.deepEqual(
    sources.filter((path) => ofServers.test(path)),
    [],
  );
});

test('a browser bundle that imports only errors does not contain the client', async () => {
  const hasClient = async (names) => {
    const stdin = { contents: `export { ${names} } from '@fleetmq/client';`, resolveDir: project.directory };
    const { outputFiles } = await build({ stdin, bundle: true, format: 'esm', write: false });
    return /\bGroupConsumer = class\b/.test(outputFiles[0].text);
  };
  const errors = Object.keys(client).filter((name) => name.endsWith('Error'));
  assert.equal(await hasClient('connect'), true);
  assert.equal(await hasClient(errors.join(', ')), false);
});
