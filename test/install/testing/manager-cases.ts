/** The manual's install commands with the other package managers. readme.test.ts uses the machine's own npm. */
import assert from 'node:assert/strict';
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { version } from '../../../scripts/version.ts';
import { directoryOf } from './tools.ts';
import { assertReadmeWorks, installCommand, Project } from './user.ts';

/** How each tool spells `npm install --global`. The commands go into ./bin. */
const globalInstalls = {
  npm: 'npm install --global --prefix "$PWD"',
  pnpm: 'PNPM_HOME="$PWD" PATH="$PWD/bin:$PATH" pnpm add --global',
  yarn: 'yarn global add --prefix "$PWD" --global-folder "$PWD/global"',
};

/** Each is the body of a test, and takes a package manager with its version. */
export const managerCases: Record<string, (manager: string) => Promise<void>> = {
  async "the README's program works after its install"(manager) {
    const project = new Project();
    await project.run(translate(manager, installCommand('README.md', 'Use it from Node')));
    await assertReadmeWorks(project, 'node_modules/.bin/fleetmq');
  },

  async 'all the archives install together, although two provide the command'(manager) {
    const tests = new Project();
    await tests.run(translate(manager, installCommand('docs/install.md', 'For tests')));
    assert.ok((await tests.run('node_modules/.bin/fleetmq --version')).includes(version));
    tests.write(
      'shared.mjs',
      `import { Client } from '@fleetmq/client';
       import { startFleet } from '@fleetmq/testkit';
       await using fleet = await startFleet({ controllers: 1, brokers: 1 });
       console.log(fleet.client instanceof Client);`,
    );
    assert.equal(await tests.run('"$NODE24" shared.mjs'), 'true\n');
  },

  async "the deployment guide's install upgrades a global one in place, without network or scripts"(manager) {
    const server = new Project();
    await server.run('mkdir package && echo "#!/usr/bin/env node" >package/earlier.mjs');
    server.write('package/package.json', '{ "name": "fleetmq", "version": "0.5.0", "bin": "earlier.mjs" }');
    await server.run('tar -czf earlier.tgz package');
    await server.run(translate(manager, 'npm install --global "$PWD/earlier.tgz"'));
    assert.ok(existsSync(join(server.directory, 'bin/fleetmq')));
    const install = translate(manager, installCommand('docs/operating/deployment.md', 'Installing'));
    await server.run(`${install} --offline --ignore-scripts`);
    assert.ok((await server.run('bin/fleetmq --version')).includes(version));
  },
};

/** Rewrites an `npm install` command for the manager. */
function translate(manager: string, command: string): string {
  const [tool] = manager.split('@');
  // npm 12 needs a later Node than 20. Yarn caches an archive by its path, and would install that of an earlier run.
  const setup = `export PATH="${directoryOf(manager)}/node_modules/.bin:$(dirname "$NODE24"):$PATH" YARN_CACHE_FOLDER="$PWD/yarn";`;
  return (
    setup +
    command.replace(/^npm install( --global)?/, (_, isGlobal) => (isGlobal ? globalInstalls[tool] : `${tool} add`))
  );
}
