/** Go and Python generate stubs from `fleetmq proto export`, and use them beside an application's own `common` files. */
import assert from 'node:assert/strict';
import { cpSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, describe, test } from 'node:test';
import { startFleet } from '@fleetmq/testkit';
import { execute } from '../../apps/cli/src/testing/terminal.ts';
import { buf, needsGo, needsPython } from '../foreign/toolchains.ts';
import { generateGo, generatePython, runIn } from './testing/generate.ts';

const scratch = mkdtempSync(join(tmpdir(), 'fleetmq-stubs-'));
after(() => rmSync(scratch, { recursive: true }));

const languages = {
  Go: {
    needs: needsGo,
    blocked: 'DeadlineExceeded',
    async build(directory) {
      const build = await generateGo(directory);
      const local = ['go', 'run', 'google.golang.org/protobuf/cmd/protoc-gen-go@v1.36.12'];
      const template = { version: 'v2', plugins: [{ local, out: '.', opt: 'paths=source_relative' }] };
      await runIn(directory, buf, ['generate', '--template', JSON.stringify(template), '--path', 'common']);
      return [await build('.')];
    },
  },
  Python: {
    needs: needsPython,
    blocked: 'DEADLINE_EXCEEDED',
    build: async (directory) => [await generatePython(directory), 'main.py'],
  },
};

for (const [name, { needs, blocked, build }] of Object.entries(languages)) {
  describe(name, needs, () => {
    const directory = join(scratch, name);
    let program = [];

    before(async () => {
      cpSync(new URL('application', import.meta.url), directory, { recursive: true });
      program = await build(directory);
    });

    async function outcomeOf(scenario, gateway) {
      const topics = { orders: { partitions: 1 } };
      await using fleet = await startFleet({ controllers: 1, brokers: 1, topics, settings: { gateway } });
      const [command, ...args] = program;
      return (await runIn(directory, command, [...args, scenario, new URL(fleet.url).host, 'orders'])).trim();
    }

    test('a write waits behind subscriptions, unless its channel has a connection of its own', async () => {
      assert.equal(await outcomeOf('channels', { 'limits.streams-per-connection': 1 }), `${blocked} OK`);
    });

    test("the exported status holds an error's detail", async () => {
      assert.equal(await outcomeOf('details', {}), 'TOPIC_NOT_FOUND');
    });

    test('no large write fails at the maximum connection age', async () => {
      // With four writers, two calls are in flight and two have not been sent when GOAWAY arrives.
      const gateway = { 'limits.connection-age-ms': '1s', 'limits.streams-per-connection': 2 };
      assert.equal(await outcomeOf('load', gateway), 'OK');
    });
  });
}

test("in a buf module, the export's Go stubs and those of the project's own template compile", needsGo, async () => {
  const project = join(scratch, 'buf');
  mkdirSync(project);
  for (const name of ['go.mod', 'go.sum'])
    cpSync(new URL(`../foreign/go/${name}`, import.meta.url), join(project, name));
  const local = ['go', 'run', 'google.golang.org/protobuf/cmd/protoc-gen-go@v1.36.12'];
  const template = { version: 'v2', plugins: [{ local, out: 'gen', opt: 'paths=source_relative' }] };
  writeFileSync(join(project, 'buf.gen.yaml'), JSON.stringify(template));
  await runIn(project, buf, ['config', 'init']);
  await execute(['proto', 'export', join(project, 'stubs'), '--only', 'client']);
  await runIn(join(project, 'stubs'), buf, ['generate']);
  await runIn(project, buf, ['generate']);
  await runIn(project, 'go', ['build', './stubs/fleetmq/client', './gen/...']);
});
