/**
 * The packages as people get them, without the workspace around them: their types and their code have to hold in a project that has nothing but
 * them and what they name as their dependencies.
 */
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import {
  existsSync,
  globSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  realpathSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { after, before, test } from 'node:test';
import { publishedPackages, writePackage } from './packages.ts';
import { runTool } from './tools.ts';

const project = mkdtempSync(join(tmpdir(), 'fleetmq-project-'));
after(() => rmSync(project, { recursive: true, force: true }));

const program = `
import assert from 'node:assert/strict';
import { startFleet } from '@fleetmq/testkit';

await using fleet = await startFleet({ controllers: 1, brokers: 1, topics: { orders: { partitions: 3 } } });
await using producer = fleet.client.producer();
await producer.send('orders', 'one coffee', { key: 'table-7' });
const values: string[] = [];
for await (const record of fleet.client.consumer({ topic: 'orders', from: 'earliest', until: 'end' })) {
  values.push(new TextDecoder().decode(record.value ?? undefined));
}
assert.deepEqual(values, ['one coffee']);
// @ts-expect-error: there are types, not only any.
export const wrong: number = fleet.url;
`;

/** What the README shows, with what it leaves to its readers. */
function readmeExample(): string {
  const readme = readFileSync(new URL('../README.md', import.meta.url), 'utf8');
  const [, example] = /```ts\n(.*?)```/s.exec(readme) ?? [];
  assert.ok(example !== undefined);
  return `import type { ProducerRecord } from '@fleetmq/client/node';
declare function serve(order: object): Promise<void>;
declare function billOf(order: object): ProducerRecord;
${example}`;
}

before(async () => {
  const build = await runTool('tsc', ['-b']);
  assert.equal(build.code, 0, build.output);
  for (const entry of publishedPackages()) {
    await writePackage(entry, join(project, 'node_modules', entry.manifest.name));
    const { dependencies, optionalDependencies } = entry.manifest;
    for (const name of Object.keys({ ...dependencies, ...optionalDependencies, '@types/node': '' })) {
      if (!name.startsWith('@fleetmq/')) install(name, join(entry.folder, 'node_modules', name));
    }
  }
  writeFileSync(join(project, 'package.json'), '{ "type": "module" }');
  writeFileSync(join(project, 'orders.ts'), program);
  writeFileSync(join(project, 'readme.ts'), readmeExample());
});

test('a project that embeds a fleet in its tests', () => {
  const run = spawnSync(process.execPath, ['orders.ts'], { cwd: project, encoding: 'utf8', timeout: 60_000 });
  assert.equal(run.status, 0, run.stderr);
});

test('its types, and those of the README', async () => {
  const options = ['--noEmit', '--strict', '--target', 'es2024', '--lib', 'es2024,esnext.disposable,dom'];
  const modules = ['--module', 'nodenext', '--types', 'node', '--skipLibCheck', 'orders.ts', 'readme.ts'];
  const { code, output } = await runTool('tsc', [...options, ...modules], { folder: project });
  assert.equal(code, 0, output);
});

test('the command line', () => {
  const main = join(project, 'node_modules/@fleetmq/cli/src/main.js');
  const run = spawnSync(process.execPath, [main, '--version'], { cwd: project, encoding: 'utf8', timeout: 60_000 });
  assert.equal(run.stderr, '');
  assert.match(run.stdout, /^\d+\.\d+\.\d+\n$/);
});

test('packages contain no tests, no unexported test support and no simulator', () => {
  const shipped = globSync('**/*.js', { cwd: join(project, 'node_modules/@fleetmq') });
  assert.ok(shipped.includes('broker/src/shell/fetch/inflation-thread.js'), 'a worker URL is followed');
  assert.deepEqual(
    shipped.filter((path) => /\.test\.js$|^simulator|controller\/src\/testing\/(?!sim)|interaction/.test(path)),
    [],
  );
});

test('the Node client does not load the server runtime', () => {
  const probe = `
    import { registerHooks } from 'node:module';
    registerHooks({ load: (url, context, next) => (console.log(url), next(url, context)) });
    await import('@fleetmq/client/node');`;
  const run = spawnSync(process.execPath, ['--input-type=module', '-e', probe], { cwd: project, encoding: 'utf8' });
  assert.equal(run.stderr, '');
  const loaded = run.stdout.split('\n');
  assert.ok(loaded.some((url) => url.endsWith('/runtime/lane/client.js')));
  assert.deepEqual(
    loaded.filter((url) => /\/(pino|zod|yaml|fastify)\/|node:sqlite|runtime\/(server|config|disk|ops)\//.test(url)),
    [],
  );
});

function install(name: string, folder: string): void {
  const place = join(project, 'node_modules', name);
  if (existsSync(place) || !existsSync(folder)) return;
  mkdirSync(dirname(place), { recursive: true });
  symlinkSync(realpathSync(folder), place, 'junction');
}
