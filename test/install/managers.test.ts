/** The manual's install commands with the other package managers. readme.test.ts uses the machine's own npm. */
import assert from 'node:assert/strict';
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { describe, test } from 'node:test';
import { version } from '../../scripts/version.ts';
import { directoryOf, managers } from './testing/tools.ts';
import { assertReadmeWorks, installCommand, Project } from './testing/user.ts';

/** How each tool spells `npm install --global`. The commands go into ./bin. */
const globalInstalls = {
  npm: 'npm install --global --prefix "$PWD"',
  pnpm: 'PNPM_HOME="$PWD" PATH="$PWD/bin:$PATH" pnpm add --global',
  yarn: 'yarn global add --prefix "$PWD" --global-folder "$PWD/global"',
};

for (const manager of managers) {
  const [tool] = manager.split('@');
  // npm 12 needs a later Node than 20. Yarn caches an archive by its path, and would install that of an earlier run.
  const setup = `export PATH="${directoryOf(manager)}/node_modules/.bin:$(dirname "$NODE24"):$PATH" YARN_CACHE_FOLDER="$PWD/yarn";`;
  const translate = (command) =>
    setup +
    command.replace(/^npm install( --global)?/, (_, isGlobal) => (isGlobal ? globalInstalls[tool] : `${tool} add`));

  describe(manager, () => {
    const [project, tests, server] = [new Project(), new Project(), new Project()];

    test("the README's program works after its install", async () => {
      await project.run(translate(installCommand('README.md', 'Use it from Node')));
      await assertReadmeWorks(project, 'node_modules/.bin/fleetmq');
    });

    test('all the archives install together, although two provide the command', async () => {
      await tests.run(translate(installCommand('docs/install.md', 'For tests')));
      assert.ok((await tests.run('node_modules/.bin/fleetmq --version')).includes(version));
      tests.write(
        'shared.mjs',
        `import { Client } from '@fleetmq/client';
         import { startFleet } from '@fleetmq/testkit';
         await using fleet = await startFleet({ controllers: 1, brokers: 1 });
         console.log(fleet.client instanceof Client);`,
      );
      assert.equal(await tests.run('"$NODE24" shared.mjs'), 'true\n');
    });

    test("the deployment guide's install upgrades a global one in place, without network or scripts", async () => {
      await server.run('mkdir package && echo "#!/usr/bin/env node" >package/earlier.mjs');
      server.write('package/package.json', '{ "name": "fleetmq", "version": "0.5.0", "bin": "earlier.mjs" }');
      await server.run('tar -czf earlier.tgz package');
      await server.run(translate('npm install --global "$PWD/earlier.tgz"'));
      assert.ok(existsSync(join(server.directory, 'bin/fleetmq')));
      await server.run(
        `${translate(installCommand('docs/operating/deployment.md', 'Installing'))} --offline --ignore-scripts`,
      );
      assert.ok((await server.run('bin/fleetmq --version')).includes(version));
    });
  });
}
