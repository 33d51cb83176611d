/**
 * Follows the tutorial's first three pages block by block: it saves the files, runs the `console` blocks, and compares each `text` block with
 * the browser's page. The ports differ, and the workspace's packages stand in for the archives, which test/install covers.
 */
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { after, test } from 'node:test';
import { waitFor } from '@fleetmq/shared/testing/wait';
import { launchChromium, needsChromium } from '../browser/testing/chromium.ts';
import { newTab } from '../browser/testing/new-tab.ts';
import { readPage, root } from './testing/markdown.ts';

const directory = mkdtempSync(join(tmpdir(), 'fleetmq-tutorial-'));
symlinkSync(join(root, 'test', 'node_modules'), join(directory, 'node_modules'), 'junction');

const programs = {
  node: [process.execPath],
  fleetmq: [process.execPath, join(root, 'apps/cli/src/main.ts')],
  esbuild: [join(root, 'test/node_modules/.bin/esbuild')],
};
const started = [];
let server: { url: string; pid: number; closed: Promise<unknown> };
const browser = needsChromium.skip ? undefined : await launchChromium();
const tab = browser && (await newTab(browser));

async function stopPrograms() {
  for (const { child } of started) child.kill('SIGKILL');
  await Promise.all(started.splice(0).map(({ closed }) => closed));
  server = undefined;
}

after(async () => {
  await browser?.close();
  rmSync(directory, { recursive: true });
});

function start(command, variables = {}) {
  const [name, ...words] = command.replace(/^npx /, '').split(' ');
  const [file, ...args] = [...programs[name], ...words];
  const child = spawn(file, args, { cwd: directory, env: { ...process.env, ...variables } });
  const program = { command, child, closed: once(child, 'close'), stdout: '', stderr: '' };
  for (const stream of ['stdout', 'stderr']) child[stream].on('data', (chunk) => (program[stream] += chunk));
  started.push(program);
  return program;
}

async function waitForProgram(program, condition) {
  try {
    await waitFor(program.command, condition);
  } catch (cause) {
    throw new Error(`${program.command} printed:\n${program.stdout}${program.stderr}`, { cause });
  }
}

async function assertSucceeds(program) {
  await waitForProgram(program, () => program.child.exitCode !== null);
  assert.deepEqual(await program.closed, [0, null], program.stderr);
}

async function enter(command, output) {
  if (command === 'npx fleetmq server') {
    const program = start(`${command} --listen.client.port ${server ? new URL(server.url).port : 0}`);
    await waitForProgram(program, () => program.stdout.endsWith('\n'));
    server = { ...JSON.parse(program.stdout), closed: program.closed };
  } else if (command === 'kill -9 PID') {
    process.kill(server.pid, 'SIGKILL');
    await server.closed;
  } else if (command.startsWith('npx esbuild')) {
    if (tab === undefined) return;
    const program = start(command.replace(':8000', ':0'));
    const url = () => /http:\/\/[\d.:]+\//.exec(program.stderr)?.[0];
    await waitForProgram(program, url);
    await tab.goto(url(), { timeout: 120_000 });
  } else if (command === 'node kitchen.mjs') {
    const program = start(command);
    await waitForProgram(program, () => program.stdout === output);
  } else {
    const program = start(command, { FLEETMQ_URL: server.url });
    await assertSucceeds(program);
    if (command.startsWith('node ')) assert.equal(program.stdout, output);
  }
}

async function follow(t, page) {
  t.after(async () => {
    await stopPrograms();
    rmSync(join(directory, 'data'), { recursive: true, force: true });
  });
  const blocks = readPage(page).matchAll(/(?:this as `(\S+)`:\n\n)?```(\w+)\n(.*?)```/gs);
  for (const [, file, language, text] of blocks) {
    if (file !== undefined) {
      mkdirSync(dirname(join(directory, file)), { recursive: true });
      const explicit = text.replaceAll('connect()', "connect({ url: 'http://127.0.0.1:7600' })");
      writeFileSync(join(directory, file), explicit.replaceAll('http://127.0.0.1:7600', server.url));
    } else if (language === 'console') {
      for (const [, command, output] of text.matchAll(/^\$ (.*)\n([^$]*)/gm)) await enter(command, output);
    } else {
      assert.equal(language, 'text');
      await t.test(`the page shows ${JSON.stringify(text)}`, needsChromium, async () => {
        await waitFor(text, async () => (await tab.textContent('pre')) === text.trim());
      });
    }
  }
}

test('events survive a crash', (t) => follow(t, 'docs/start/events.md'));

test('a page is live, also after a crash', async (t) => {
  await follow(t, 'docs/start/live-page.md');
  await t.test('it fits a phone, and recovers from a reload during a long outage', needsChromium, async () => {
    const phone = await newTab(browser, { isMobile: true, viewport: { width: 390, height: 760 } });
    const shows = (pattern) => waitFor(String(pattern), async () => pattern.test(await phone.textContent('pre')));
    await phone.clock.install();
    await enter('kill -9 PID', '');
    await Promise.all([phone.waitForEvent('requestfailed', { timeout: 120_000 }), phone.goto(tab.url())]);
    await shows(/^Connecting…$/);
    await waitFor('the outage is reported', async () => {
      await phone.clock.fastForward(31_000);
      return (await phone.textContent('pre')).startsWith('no response from a gateway');
    });
    assert.equal(await phone.evaluate('document.documentElement.scrollWidth'), 390);
    await enter('npx fleetmq server', '');
    await shows(/^Ada: latte\nGrace: espresso\nLinus: cocoa$/);
  });
});

test('a worker retries a job, serves later ones, and stops at Ctrl-C', async (t) => {
  await follow(t, 'docs/start/jobs.md');
  await enter('node request.mjs order-3 Ada cocoa', '');
  const kitchen = started.find(({ command }) => command === 'node kitchen.mjs');
  await waitForProgram(kitchen, () => kitchen.stdout.includes('served cocoa to Ada'));
  assert.equal(kitchen.stdout.match(/latte/g).length, 1);
  // Windows cannot send Ctrl-C to a child process.
  if (process.platform === 'win32') return;
  kitchen.child.kill('SIGINT');
  await assertSucceeds(kitchen);
});
