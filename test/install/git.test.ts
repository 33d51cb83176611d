/** `npm install git+URL`, into a project and globally. */
import assert from 'node:assert/strict';
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { before, test } from 'node:test';
import { root, runTool } from '../../scripts/tools.ts';
import { assertCommandWorks, Project } from './testing/user.ts';

const [repository, local, global] = [new Project(), new Project(), new Project()];
const url = `git+file://${repository.directory}`;
const commit = 'git -c user.name=test -c user.email=test@example.com -c commit.gpgsign=false commit --quiet -m test';

// A new repository with the working tree's files, so that uncommitted changes are tested too.
before(() => repository.run(`git init --quiet && git --work-tree="$CLONE" add --all && ${commit}`));

test('an install into a project runs server, dev, produce and consume', async () => {
  await local.run(`npm install ${url}`);
  await assertCommandWorks(local, 'node_modules/.bin/fleetmq');
  assert.ok(existsSync(join(local.directory, 'node_modules/fleetmq/proto/client/producer.proto')));
});

test('that install exports the client and the test kit, with types', async () => {
  local.write(
    'embedded.ts',
    `import { Client, codec, connect } from 'fleetmq/client/node';
     import * as web from 'fleetmq/client/web';
     import { startFleet } from 'fleetmq/testkit';

     await using fleet = await startFleet({ controllers: 1, brokers: 1, topics: { orders: { partitions: 1 } } });
     await using writer: Client = await connect({ url: fleet.url });
     await writer.producer().send('orders', 'one coffee');
     await using reader = await web.connect({ url: fleet.url });
     const consumer = reader.consumer({ topic: 'orders', from: 'earliest', until: 'end', value: codec.string });
     for await (const { value } of consumer) console.log(value, fleet.client instanceof Client);
     // @ts-expect-error: this would compile if the types were missing.
     export const wrong: number = fleet.url;`,
  );
  assert.equal(await local.run('node embedded.ts'), 'one coffee true\n');
  const load = `node --no-experimental-require-module -p "typeof require('fleetmq/client/node').connect"`;
  assert.equal(await local.run(load), 'function\n');

  local.write('required.cts', "import { connect } from 'fleetmq/client/node';\n// @ts-expect-error\nconnect(1);");
  const options =
    '--noEmit --strict --skipLibCheck --module nodenext --target es2024 --lib es2024,esnext.disposable,dom';
  const types = ['--types', 'node', '--typeRoots', join(root, 'test/node_modules/@types')];
  const files = ['embedded.ts', 'required.cts'];
  const { code, output } = await runTool('tsc', [...options.split(' '), ...types, ...files], {
    folder: local.directory,
  });
  assert.equal(code, 0, output);
});

test('a global install outlives its temporary clone, and does not make the build global', async () => {
  // The build is the same as above, so a one-line program stands in for its output to save half a minute.
  await repository.run('mkdir scripts');
  repository.write(
    'scripts/package-cli.ts',
    `import { execSync } from 'node:child_process';
     import { mkdirSync, writeFileSync } from 'node:fs';
     mkdirSync(process.argv[2], { recursive: true });
     writeFileSync(process.argv[2] + '/fleetmq.mjs', 'console.log("global:", ' + execSync('npm config get global') + ')');`,
  );
  await repository.run(`git add scripts/package-cli.ts && ${commit}`);
  await global.run(`npm install --global --prefix "$PWD" --globalconfig "$(npm config get globalconfig)" ${url}`);
  assert.equal(await global.run('bin/fleetmq'), 'global: false\n');
});
