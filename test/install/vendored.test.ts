import assert from 'node:assert/strict';
import { test } from 'node:test';
import { version } from '../../scripts/version.ts';
import { readPage } from '../docs/testing/markdown.ts';
import { builtArchives, Project } from './testing/user.ts';

const [author, colleague] = [new Project(), new Project()];

test("a colleague's `npm ci` needs only the files of a project that has followed the manual", async () => {
  const [, commands] = /# In a shared project\n.*?```sh\n(.*?)```/s.exec(readPage('docs/install.md'));
  await author.run(`cp -R "${builtArchives}" clone`);
  await author.run(
    `set -e; export npm_config_package_lock_only=true; ${commands.replaceAll('/path/to/fleetmq/dist/packages', 'clone')}`,
  );
  await author.run(`rm -r clone && cp -R package.json package-lock.json vendor "${colleague.directory}"`);
  assert.doesNotMatch(await colleague.run('cat package-lock.json'), /clone/);
  await colleague.run('npm ci');
  assert.ok((await colleague.run('node_modules/.bin/fleetmq --version')).includes(version));
  await colleague.run(`node -e "require('@fleetmq/client')"`);
});
