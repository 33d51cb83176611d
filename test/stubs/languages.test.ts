/** Go and Python generate stubs from `fleetmq proto export`, and use them beside an application's own `common` files. */
import assert from 'node:assert/strict';
import { cpSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, describe, test } from 'node:test';
import { startFleet } from '@fleetmq/testkit';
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

    test('no large write fails at the maximum connection age', async () => {
      // With four writers, two calls are in flight and two have not been sent when GOAWAY arrives.
      const gateway = { 'limits.connection-age-ms': '1s', 'limits.streams-per-connection': 2 };
      assert.equal(await outcomeOf('load', gateway), 'OK');
    });
  });
}
