/**
 * Installs the archives that test/install/testing/prepare.ts has built. It also builds and installs those of the last release,
 * which are kept for later runs.
 */
import { globSync, mkdtempDisposableSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { installOnce, run } from '../../scripts/programs.ts';
import { root } from '../../scripts/tools.ts';
import { builtArchives } from '../install/testing/user.ts';
import { lastRelease } from '../releases/testing/checkout.ts';
import { projectOf } from './installs.ts';
import { missingRequirement } from './requirements.ts';

if (missingRequirement() === undefined) {
  rmSync(projectOf('current'), { recursive: true, force: true });
  await Promise.all([
    installOnce(projectOf('current'), (project) => install(builtArchives, project)),
    installOnce(projectOf('last'), installLastRelease, lastRelease),
  ]);
}

async function installLastRelease(project: string): Promise<void> {
  using scratch = mkdtempDisposableSync(join(tmpdir(), 'fleetmq-release-'));
  const cwd = scratch.path;
  await run('git', ['clone', '--shared', '--no-checkout', root, '.'], { cwd });
  await run('git', ['checkout', lastRelease], { cwd });
  await run(process.execPath, ['scripts/run.mjs', 'scripts/package.ts'], { cwd });
  await install(join(cwd, 'dist', 'packages'), project);
}

async function install(archives: string, project: string): Promise<void> {
  writeFileSync(join(project, 'package.json'), '{}');
  const files = globSync('fleetmq-{client-,}[0-9]*.tgz', { cwd: archives }).map((name) => join(archives, name));
  await run('npm', ['install', '--prefer-offline', '--no-audit', ...files], { cwd: project });
}
