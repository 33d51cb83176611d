/** Whatever ships the code that was translated from etcd's Raft library has the NOTICE and the license, and nothing else has the NOTICE. */
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { cpSync, mkdirSync, readdirSync, readFileSync } from 'node:fs';
import { join, relative } from 'node:path';
import { test } from 'node:test';
import { withDependencies } from '../../scripts/packages.ts';
import { root } from '../../scripts/tools.ts';
import { version } from '../../scripts/version.ts';
import { builtArchives, Project } from './testing/user.ts';

/** One of etcd's log messages. It identifies the code under any path, and in a bundle. */
const translatedText = 'missing from unstable log; ignoring';

/** Returns whether the directory has the translated code. */
function checkCredit(directory: string, what: string): boolean {
  const files = readdirSync(directory, { recursive: true, withFileTypes: true }).filter((entry) => entry.isFile());
  const hasCode = files.some(({ parentPath, name }) => readFileSync(join(parentPath, name)).includes(translatedText));
  const hasNotice = readdirSync(directory).includes('NOTICE');
  assert.equal(hasNotice, hasCode, `${what} must have the NOTICE if and only if it has the code`);
  if (!hasCode) return false;
  for (const name of ['LICENSE', 'NOTICE'])
    assert.equal(readFileSync(join(directory, name), 'utf8'), readFileSync(join(root, name), 'utf8'), what);
  return true;
}

test('an archive has the NOTICE if and only if it has the translated code', async () => {
  const project = new Project();
  const credited = [];
  for (const name of readdirSync(builtArchives)) {
    await project.run(`rm -rf package && tar -xzf "${builtArchives}/${name}"`);
    if (checkCredit(join(project.directory, 'package'), name)) credited.push(name);
  }
  assert.deepEqual(credited.sort(), [`fleetmq-${version}.tgz`, `fleetmq-raft-${version}.tgz`]);
});

test('the image has the translated code and the NOTICE', () => {
  const app = new Project().directory;
  const dockerfile = readFileSync(join(root, 'Dockerfile'), 'utf8');
  // This stands in for pnpm, which leaves a node_modules in each package that the Dockerfile selects.
  for (const { directory } of withDependencies(...dockerfile.match(/(?<=--filter-prod )[^.\s]+/g))) {
    const target = join(app, relative(root, directory));
    mkdirSync(join(target, 'node_modules'), { recursive: true });
    cpSync(join(directory, 'package.json'), join(target, 'package.json'));
  }
  execFileSync(process.execPath, [join(root, 'scripts/image-sources.ts'), root, app]);
  assert.ok(checkCredit(app, 'the image'));
  assert.match(dockerfile, /^COPY --from=build \/app \/app$/m);
});
