/**
 * Makes `npm install git+URL` work. npm clones the repository, runs this script through prepare.mjs, and installs
 * the `files` of the root package.json. Node does not run TypeScript under node_modules, so this script bundles the CLI, the
 * client and the test kit into dist/cli.
 */
import { spawnSync } from 'node:child_process';
import { cpSync, existsSync, mkdirSync, mkdtempDisposableSync, realpathSync, unlinkSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { basename, isAbsolute, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { installCommand, installEnvironment, setUp } from './workspace.ts';

const root = realpathSync(fileURLToPath(new URL('..', import.meta.url)));
const isTemporaryClone = basename(root).startsWith('git-clone');
const { npm_package_resolved: resolved = '', npm_command: command, npm_config_user_agent: agent = '' } = process.env;

// npm sets an absolute path only when it is about to pack this directory.
if (isAbsolute(resolved)) {
  try {
    buildCli();
    removeGlobalLink();
  } catch (error) {
    process.stderr.write(`fleetmq: ${(error as Error).message}\n`);
    process.exitCode = 1;
  }
} else if (command === 'install' && agent.startsWith('npm/') && !isTemporaryClone) {
  // A plain `npm install` in a developer's clone.
  await setUp();
}

/** Builds in a copy, because the partial install would break the node_modules of a developer who runs `npm pack`. */
function buildCli(): void {
  using copy = mkdtempDisposableSync(join(tmpdir(), 'fleetmq-build-'));
  const run = (program: string, args: string[]): void => {
    const { status } = spawnSync(program, args, { cwd: copy.path, env: installEnvironment(), stdio: ['ignore', 2, 2] });
    if (status !== 0) throw new Error(`the build failed in: ${program} ${args.join(' ')}`);
  };
  const filter = (path: string): boolean => !['.git', '.fleetmq', 'node_modules', 'dist'].includes(basename(path));
  cpSync(root, copy.path, { recursive: true, filter });
  // Writing the declarations takes development dependencies too.
  const selection = ['scripts', 'cli...', 'testkit...', 'console...'].map((name) => `--filter=@fleetmq/${name}`);
  run(...installCommand('--ignore-scripts', ...selection));
  run(process.execPath, ['scripts/package-cli.ts', join(root, 'dist', 'cli')]);
}

/**
 * With `--global`, npm passes that flag on to the install that it runs in its temporary clone, which links the clone into
 * the global directory. npm would then unpack the package through the link and delete it together with the clone.
 */
function removeGlobalLink(): void {
  const { npm_config_global_prefix: prefix = '', npm_package_name: name = '' } = process.env;
  const target = join(prefix, process.platform === 'win32' ? '' : 'lib', 'node_modules', name);
  if (!isTemporaryClone || !existsSync(target) || realpathSync(target) !== root) return;
  unlinkSync(target);
  mkdirSync(target);
}
