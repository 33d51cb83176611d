/** The manual's install commands with the other package managers. readme.test.ts uses the machine's own npm. */
import assert from 'node:assert/strict';
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { version } from '../../scripts/version.ts';
import { directoryOf, managers } from './testing/tools.ts';
import { builtArchives, installCommand, Project } from './testing/user.ts';

/** How each tool spells `npm install --global`. The commands go into ./bin. */
const globalInstalls = {
  npm: 'npm install --global --prefix "$PWD"',
  pnpm: 'PNPM_HOME="$PWD" PATH="$PWD/bin:$PATH" pnpm add --global',
  yarn: 'yarn global add --prefix "$PWD" --global-folder "$PWD/global"',
};

/** Rewrites an `npm install` command for the manager. */
function translate(manager: string, command: string): string {
  const [tool] = manager.split('@');
  // Yarn caches an archive by its path, and would install that of an earlier run.
  const setup = `export PATH="${directoryOf(manager)}/node_modules/.bin:$PATH" YARN_CACHE_FOLDER="$PWD/yarn";`;
  return (
    setup +
    command
      .replace('--save-dev', '-D')
      .replace(/^npm install( --global)?/, (_, isGlobal) => (isGlobal ? globalInstalls[tool] : `${tool} add`))
  );
}

for (const manager of managers) {
  test(`${manager}: all the archives install together, and the command, the client and the test kit work`, async () => {
    const project = new Project();
    await project.run(translate(manager, `npm install "${builtArchives}"/*.tgz`));
    assert.ok((await project.run('node_modules/.bin/fleetmq --version')).includes(version));
    project.write(
      'shared.mjs',
      `import { Client } from '@fleetmq/client';
       import { startFleet } from '@fleetmq/testkit';
       await using fleet = await startFleet({ controllers: 1, brokers: 1 });
       console.log(fleet.client instanceof Client);`,
    );
    assert.equal(await project.run('node shared.mjs'), 'true\n');
  });

  test(`${manager}: the test kit installs alone`, async () => {
    const project = new Project();
    await project.run(translate(manager, installCommand('docs/install.md', 'For tests')));
    project.write(
      'alone.mjs',
      `import { startFleet } from '@fleetmq/testkit';
       await using fleet = await startFleet({ controllers: 1, brokers: 1 });
       console.log((await fleet.client.admin.brokers()).length);`,
    );
    assert.equal(await project.run('node alone.mjs'), '1\n');
  });

  test(`${manager}: the deployment guide's install upgrades a global one, without network or scripts`, async () => {
    const server = new Project();
    await server.run('mkdir package && echo "#!/usr/bin/env node" >package/earlier.mjs');
    server.write('package/package.json', '{ "name": "fleetmq", "version": "0.5.0", "bin": "earlier.mjs" }');
    await server.run('tar -czf earlier.tgz package');
    await server.run(translate(manager, 'npm install --global "$PWD/earlier.tgz"'));
    assert.ok(existsSync(join(server.directory, 'bin/fleetmq')));
    const install = translate(manager, installCommand('docs/operating/deployment.md', 'Installing'));
    await server.run(`${install} --offline --ignore-scripts`);
    assert.ok((await server.run('bin/fleetmq --version')).includes(version));
  });
}
