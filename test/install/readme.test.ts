/** The README's install command, taken from that page. global.test.ts has the deployment guide's, and managers.test.ts the other tools. */
import assert from 'node:assert/strict';
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { assertReadmeWorks, installCommand, Project } from './testing/user.ts';

const project = new Project();
const readme = installCommand('README.md', 'Use it from Node');
const deployment = installCommand('docs/operating/deployment.md', 'Installing');

test("the README's install adds two dependencies, and its program works as written", async () => {
  const { code, stderr } = await project.attempt(`npm_config_loglevel=warn ${readme}`);
  assert.equal(code, 0, stderr);
  assert.doesNotMatch(stderr, /npm warn (EBADENGINE|ERESOLVE|deprecated)/);
  const { dependencies } = JSON.parse(readFileSync(join(project.directory, 'package.json'), 'utf8'));
  assert.deepEqual(Object.keys(dependencies), ['@fleetmq/client', 'fleetmq']);
  assert.deepEqual(readdirSync(join(project.directory, 'node_modules/.bin')), ['fleetmq']);
  await assertReadmeWorks(project, 'node_modules/.bin/fleetmq');
});

test('the other pages install the same archives', async () => {
  assert.equal(installCommand('docs/install.md', 'In a project'), readme);
  assert.equal(installCommand('docs/tutorial.md', 'Tutorial: a café'), `${readme} esbuild`);
  const alone = installCommand('docs/install.md', 'The command alone');
  assert.equal(await project.run(`echo ${alone}`), await project.run(`echo ${deployment}`));
});
