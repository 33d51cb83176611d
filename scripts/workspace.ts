/**
 * Installs the workspace's dependencies and builds the console and the programs, each only if its inputs have changed. It runs before anything
 * is installed, so it imports only Node's own modules. It needs npm and a package registry, and writes only to `node_modules`
 * and `dist` directories.
 */
import { spawn, spawnSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import { once } from 'node:events';
import { existsSync, globSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import module from 'node:module';
import { join, resolve } from 'node:path';
import { fileURLToPath } from 'node:url';

const pnpm = 'pnpm@12.32.0';
const root = fileURLToPath(new URL('..', import.meta.url));
const stampPath = join(root, 'node_modules', '.fleetmq-setup-stamp');

/** One of the links to the tools, which shows whether they are installed. */
const toolLink = join(root, 'node_modules', 'typescript');

/** The bundles of the command and the servers, which start several times faster than the sources. */
export const programsDirectory: string = join(root, 'apps', 'cli', 'dist', 'programs');

/** Everything else works without these, so their builds may fail. */
type Part = 'console' | 'manual' | 'programs';

/** The list of the files that the last build of the part read. */
export function inputsFileOf(part: Part): string {
  const owner = part === 'programs' ? 'apps/cli' : 'services/gateway';
  return join(root, owner, 'dist', `${part}-inputs.json`);
}

/** Runs the program that the command line names as this process's main module, so that signals and exit codes are its own. */
export async function runProgram(): Promise<void> {
  const program = process.argv[2];
  if (program === undefined) {
    process.stderr.write('usage: node scripts/run.mjs PROGRAM.ts [ARGUMENT ...]\n');
    process.exit(2);
  }
  // The demo is often the first command, so it leaves the download of NestJS to the next one.
  await setUp(program === 'apps/demo/src/main.ts' ? ['--filter=!@fleetmq/nestjs'] : []);
  const main = resolve(program) === join(root, 'apps', 'cli', 'src', 'main.ts') ? prepareCommand() : undefined;
  // With the compile cache, a command starts in two thirds of the time. Child processes inherit the variable.
  process.env['NODE_COMPILE_CACHE'] ??= join(root, 'node_modules', '.cache', 'compiled');
  module.enableCompileCache();
  process.argv.splice(1, 2, main ?? resolve(program));
  module.runMain();
}

/** Returns the command's bundle, unless it cannot be built. */
function prepareCommand(): string | undefined {
  refreshManualInBackground();
  const isBuilt = isCurrent('programs') || build('programs');
  return isBuilt ? join(programsDirectory, 'fleetmq.js') : undefined;
}

export async function setUpAll(): Promise<void> {
  await setUp();
  if (!isCurrent('manual')) build('manual');
  if (!isCurrent('programs')) build('programs');
  if (process.argv.includes('--zstd-addon')) buildZstdAddon();
  process.stderr.write('setup: everything is installed\n');
}

/** `filters` are pnpm's flags that select packages. Exits with a message and code 1 if the install fails. */
export async function setUp(filters: readonly string[] = []): Promise<void> {
  await installIfNeeded(filters);
  if (!isCurrent('console')) build('console');
}

/** Returns whether the build has succeeded. */
function build(part: Part): boolean {
  const { status } = spawnSync(process.execPath, [join(root, 'scripts', `build-${part}.ts`)], {
    stdio: ['ignore', 2, 2],
  });
  if (status !== 0) process.stderr.write(`setup: the ${part} could not be built; continuing without rebuilding it\n`);
  return status === 0;
}

/** A gateway reads the manual only when it is first requested, so no command has to wait for this build. */
function refreshManualInBackground(): void {
  if (isCurrent('manual')) return;
  const options = { stdio: 'ignore', detached: true, windowsHide: true } as const;
  const child = spawn(process.execPath, [join(root, 'scripts', 'build-manual.ts')], options);
  child.on('error', (error) => process.stderr.write(`setup: the manual could not be built: ${error.message}\n`));
  child.unref();
}

/** Compares the files that the last build of the part read with the time of that build. */
function isCurrent(part: Part): boolean {
  const list = inputsFileOf(part);
  const changedAt = (path: string): number => statSync(path, { throwIfNoEntry: false })?.mtimeMs ?? Number.NaN;
  const builtAt = changedAt(list);
  return (
    builtAt > 0 &&
    JSON.parse(readFileSync(list, 'utf8')).every((file: string) => changedAt(join(root, file)) <= builtAt)
  );
}

async function installIfNeeded(filters: readonly string[]): Promise<void> {
  const complete = currentStamp();
  const stamp = [complete, ...filters].join(' ');
  if (existsSync(toolLink) && existsSync(stampPath) && [complete, stamp].includes(readFileSync(stampPath, 'utf8')))
    return;
  process.stderr.write(`Installing dependencies with ${pnpm} (only when they change)...\n`);
  // `npm install` removes the links to the tools, and pnpm restores them only in a new node_modules.
  if (!existsSync(toolLink)) rmSync(join(root, 'node_modules'), { recursive: true, force: true });
  await install(filters);
  if (!existsSync(toolLink)) fail(`the install ended without ${toolLink}. Remove node_modules and try again.`);
  writeFileSync(stampPath, stamp);
}

/** Returns the program and arguments that install the locked dependencies. */
export function installCommand(...flags: string[]): [string, string[]] {
  return pnpmCommand('install', '--frozen-lockfile', ...flags);
}

/** On Windows, npx is a batch file. */
function pnpmCommand(...pnpmArguments: string[]): [string, string[]] {
  // `--yes` keeps npx from prompting. pnpm runs from npm's own cache, so nothing is added to this directory.
  const args = ['--yes', pnpm, ...pnpmArguments];
  return process.platform === 'win32' ? ['cmd.exe', ['/d', '/c', 'npx', ...args]] : ['npx', args];
}

/** Passes stop signals on to the install only while it runs, because the program that follows has its own handlers. */
async function install(filters: readonly string[]): Promise<void> {
  const child = spawn(...installCommand('--ignore-scripts', ...filters), {
    cwd: root,
    stdio: ['ignore', 2, 2],
    env: installEnvironment(),
  });
  const forward = (signal: NodeJS.Signals): boolean => child.kill(signal);
  process.on('SIGINT', forward).on('SIGTERM', forward);
  const [code, signal] = await once(child, 'close').catch((error: Error) =>
    fail(`npx could not be started (${error.message}). It comes with npm: install npm, then try again.`),
  );
  process.off('SIGINT', forward).off('SIGTERM', forward);
  if (code !== 0) fail(explain(code, signal));
}

/** Without a prebuilt binary, this compiles for minutes, so the install leaves it out and Node's own zstd is used. */
function buildZstdAddon(): void {
  process.stderr.write('Building the optional zstd-napi addon, which can take a few minutes...\n');
  const command = pnpmCommand('--filter=@fleetmq/record', 'rebuild', 'zstd-napi');
  spawnSync(...command, { cwd: root, stdio: ['ignore', 2, 2], env: installEnvironment() });
  // pnpm ignores the failure of an optional dependency.
  const { status } = spawnSync(process.execPath, ['--eval', 'require("zstd-napi")'], {
    cwd: join(root, 'packages', 'record'),
  });
  if (status !== 0) fail('zstd-napi could not be built; it needs python3, make and a C++ compiler');
}

function explain(code: number | null, signal: string | null): string {
  const how = signal === null ? `exit code ${code}` : `signal ${signal}`;
  return [
    `the install failed (${how}); its own message is above. The usual causes:`,
    '  - no network, or a proxy that npm does not know: `npm ping` tells',
    '  - a package.json changed without the lock file: run `npx pnpm install`, and commit pnpm-lock.yaml',
    '  - no space or no permission to write below node_modules',
  ].join('\n');
}

/** Drops the variables that describe the outer npm command. `CI` stops pnpm from asking before it rebuilds node_modules. */
export function installEnvironment(): NodeJS.ProcessEnv {
  const outer = /^npm_(package|lifecycle|command|config_(global|location|omit|dry_run)$)/;
  const inherited = Object.entries(process.env).filter(([name]) => !outer.test(name));
  return { ...Object.fromEntries(inherited), CI: process.env['CI'] ?? '1', npm_config_update_notifier: 'false' };
}

function currentStamp(): string {
  const hash = createHash('sha256').update(`${pnpm} ${process.platform} ${process.arch}\n`);
  const manifests = globSync('{.,gen,bench,examples,scripts,test,{packages,services,apps,tools}/*}/package.json', {
    cwd: root,
  });
  for (const file of ['pnpm-lock.yaml', 'pnpm-workspace.yaml', ...manifests.sort()]) {
    hash.update(`${file}\n`).update(readFileSync(join(root, file)));
  }
  return hash.digest('hex');
}

function fail(message: string): never {
  process.stderr.write(`setup: ${message}\n`);
  process.exit(1);
}
