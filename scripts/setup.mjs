/**
 * Installs the workspace's dependencies and builds the console, each only if its inputs have changed. This is plain JavaScript
 * for Node 20, because it runs before anything is installed. It needs npm and a package registry, and writes only to
 * `node_modules` and `dist` directories. Everything else runs on the Node that workspace-node.mjs chooses.
 *
 * `npm run setup` also builds the manual, and with `-- --zstd-addon` the zstd addon.
 */
import { spawn, spawnSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import { existsSync, mkdirSync, readdirSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { fileURLToPath } from 'node:url';
import { workspaceNode } from './workspace-node.mjs';

const pnpm = 'pnpm@12.31.0';
const root = fileURLToPath(new URL('..', import.meta.url));
const stampPath = join(root, 'node_modules', '.fleetmq-setup-stamp');

/** One of the links to the tools, which shows whether they are installed. */
const toolLink = join(root, 'node_modules', 'typescript');

/** The directory of Node's compile cache. */
export const compileCache = join(root, 'node_modules', '.cache', 'compiled');

export function requireSupportedNode() {
  const { node } = process.versions;
  if (parseInt(node, 10) < 20) fail(`Node ${node} is not supported; install Node 20 or later`);
}

/**
 * Resolves with the path of the workspace's Node. Exits with a message and code 1 if the install fails. The demo is often the
 * first command, so it leaves the download of NestJS to the next one.
 */
export async function setUp({ isDemo = false } = {}) {
  requireSupportedNode();
  await installIfNeeded(isDemo ? ['--filter=!@fleetmq/nestjs'] : []);
  const nodeBinary = chooseNode();
  if (!isCurrent('console')) build('console', nodeBinary);
  return nodeBinary;
}

function chooseNode() {
  try {
    return workspaceNode(join(root, 'node_modules'));
  } catch (error) {
    return fail(error.message);
  }
}

/** `part` is the console or the manual. Everything else works without them, so the build may fail. */
function build(part, nodeBinary) {
  const { status } = spawnSync(nodeBinary, [join(root, 'scripts', `build-${part}.ts`)], { stdio: ['ignore', 2, 2] });
  if (status !== 0) process.stderr.write(`setup: the ${part} could not be built; continuing without rebuilding it\n`);
}

/** A gateway reads the manual only when it is first requested, so no command has to wait for this build. */
export function refreshManualInBackground(nodeBinary) {
  if (isCurrent('manual')) return;
  const options = { stdio: 'ignore', detached: true, windowsHide: true };
  const child = spawn(nodeBinary, [join(root, 'scripts', 'build-manual.ts')], options);
  child.on('error', (error) => process.stderr.write(`setup: the manual could not be built: ${error.message}\n`));
  child.unref();
}

/** Compares the files that the last build of the console or the manual read with the time of that build. */
function isCurrent(part) {
  const list = join(root, 'services', 'gateway', 'dist', `${part}-inputs.json`);
  const changedAt = (path) => statSync(path, { throwIfNoEntry: false })?.mtimeMs ?? Number.NaN;
  const builtAt = changedAt(list);
  return builtAt > 0 && JSON.parse(readFileSync(list, 'utf8')).every((file) => changedAt(join(root, file)) <= builtAt);
}

async function installIfNeeded(filters) {
  const complete = currentStamp();
  const stamp = [complete, ...filters].join(' ');
  if (existsSync(toolLink) && [complete, stamp].includes(readIfThere(stampPath))) return;
  process.stderr.write(`Installing dependencies with ${pnpm} (only when they change)...\n`);
  // `npm install` removes the links to the tools, and pnpm restores them only in a new node_modules.
  if (!existsSync(toolLink)) rmSync(join(root, 'node_modules'), { recursive: true, force: true });
  const ending = await install(filters);
  if (ending.error !== undefined) {
    fail(`npx could not be started (${ending.error.message}). It comes with npm: install npm, then try again.`);
  }
  if (ending.code !== 0) fail(explain(ending));
  if (!existsSync(toolLink)) fail(`the install ended without ${toolLink}. Remove node_modules and try again.`);
  mkdirSync(join(root, 'node_modules'), { recursive: true });
  writeFileSync(stampPath, stamp);
}

/** Returns the program and arguments that install the locked dependencies. */
export function installCommand(...flags) {
  return pnpmCommand('install', '--frozen-lockfile', ...flags);
}

/** On Windows, npx is a batch file. */
function pnpmCommand(...pnpmArguments) {
  // `--yes` keeps npx from prompting. pnpm runs from npm's own cache, so nothing is added to this directory.
  const args = ['--yes', pnpm, ...pnpmArguments];
  return process.platform === 'win32' ? ['cmd.exe', ['/d', '/c', 'npx', ...args]] : ['npx', args];
}

/** Resolves with how the install ended, `{ code, signal }` or `{ error }`. Its output goes to stderr as it comes. */
function install(filters) {
  const child = spawn(...installCommand('--ignore-scripts', ...filters), {
    cwd: root,
    stdio: ['ignore', 'pipe', 'pipe'],
    env: installEnvironment(),
  });
  for (const stream of [child.stdout, child.stderr]) createInterface({ input: stream }).on('line', showLine);
  for (const signal of ['SIGINT', 'SIGTERM']) process.once(signal, () => child.kill(signal));
  return new Promise((resolve) => {
    child.on('error', (error) => resolve({ error }));
    child.on('close', (code, signal) => resolve({ code, signal }));
  });
}

/** Hides engine warnings, which are about the Node that installs and not the one that runs the code. */
function showLine(line) {
  if (!line.includes('Unsupported engine')) process.stderr.write(`${line}\n`);
}

/** Without a prebuilt binary, this compiles for minutes, so the install leaves it out and Node's own zstd is used. */
function buildZstdAddon() {
  process.stderr.write('Building the optional zstd-napi addon, which can take a few minutes...\n');
  const command = pnpmCommand('--filter=@fleetmq/record', 'rebuild', 'zstd-napi');
  spawnSync(...command, { cwd: root, stdio: ['ignore', 2, 2], env: installEnvironment() });
  // pnpm ignores the failure of an optional dependency.
  const { status } = spawnSync(process.execPath, ['--eval', 'require("zstd-napi")'], {
    cwd: join(root, 'packages', 'record'),
  });
  if (status !== 0) fail('zstd-napi could not be built; it needs python3, make and a C++ compiler');
}

function explain({ code, signal }) {
  const how = signal === null ? `exit code ${code}` : `signal ${signal}`;
  return [
    `the install failed (${how}); its own message is above. The usual causes:`,
    '  - no network, or a proxy that npm does not know: `npm ping` tells',
    '  - a package.json changed without the lock file: run `npx pnpm install`, and commit pnpm-lock.yaml',
    '  - no space or no permission to write below node_modules',
  ].join('\n');
}

/** Drops the variables that describe the outer npm command. `CI` stops pnpm from asking before it rebuilds node_modules. */
export function installEnvironment() {
  const outer = /^npm_(package|lifecycle|command|config_(global|location|omit|dry_run)$)/;
  const inherited = Object.entries(process.env).filter(([name]) => !outer.test(name));
  return { ...Object.fromEntries(inherited), CI: process.env.CI ?? '1', npm_config_update_notifier: 'false' };
}

function currentStamp() {
  const hash = createHash('sha256').update(`${pnpm} ${process.platform} ${process.arch}\n`);
  for (const file of ['pnpm-lock.yaml', 'pnpm-workspace.yaml', ...manifests()]) {
    hash.update(`${file}\n`).update(readFileSync(join(root, file)));
  }
  return hash.digest('hex');
}

function manifests() {
  const folders = [
    '.',
    'gen',
    'bench',
    'examples',
    'scripts',
    'test',
    ...['packages', 'services', 'apps'].flatMap(foldersIn),
  ];
  return folders.map((folder) => join(folder, 'package.json')).filter((path) => existsSync(join(root, path)));
}

function foldersIn(parent) {
  const path = join(root, parent);
  if (!existsSync(path)) return [];
  const folders = readdirSync(path, { withFileTypes: true }).filter((entry) => entry.isDirectory());
  return folders.map((entry) => join(parent, entry.name)).sort();
}

function readIfThere(path) {
  return existsSync(path) ? readFileSync(path, 'utf8') : undefined;
}

function fail(message) {
  process.stderr.write(`setup: ${message}\n`);
  process.exit(1);
}

if (process.argv[1] === fileURLToPath(import.meta.url)) {
  const nodeBinary = await setUp();
  if (!isCurrent('manual')) build('manual', nodeBinary);
  if (process.argv.includes('--zstd-addon')) buildZstdAddon();
  process.stderr.write('setup: everything is installed\n');
}
