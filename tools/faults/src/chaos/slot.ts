/**
 * A slot reserves resources on this machine for one run: names that start with `fmqN`, a private /24 and a temporary
 * directory. There are 16 slots, so that concurrent runs do not collide. Everything in a slot can be found by name,
 * whoever created it: processes by their network namespace, mounts by their source or target, and loop devices by their
 * file.
 *
 * A slot is cleaned up at the end of the run, by the reaper (reaper.ts) if the run's process dies, and again before the
 * next run in case both failed. Cleanup holds the slot's lock, an abstract socket that the kernel releases when its
 * process exits. Processes outside the slot's namespaces are never touched.
 */
import { spawn } from 'node:child_process';
import * as fs from 'node:fs';
import * as net from 'node:net';
import * as os from 'node:os';
import * as path from 'node:path';
import { fileURLToPath } from 'node:url';
import { DomainError } from '@fleetmq/shared';
import { hangMs } from '../hang-limit.ts';
import { run } from './command.ts';
import type { Findings } from './findings.ts';

const slots = 16;

export interface Slot extends AsyncDisposable {
  readonly number: number;
  /** The prefix of all resource names, such as `fmq3`. */
  readonly prefix: string;
  /** A temporary directory that is removed with the slot. */
  readonly folder: string;
  /** The resources that disposal could not remove. */
  readonly leftovers: readonly string[];
}

/** Claims and cleans the first free slot from `first` on. Throws LIMIT_EXCEEDED if all are in use. */
export async function claimSlot(first = 0): Promise<Slot> {
  for (let number = first; number < slots; number++) {
    const lock = await lockSlot(number);
    if (lock === undefined) continue;
    await emptySlot(number);
    const prefix = prefixOf(number);
    const folder = fs.mkdtempSync(path.join(os.tmpdir(), `${prefix}-`));
    const stopReaper = startReaper(number);
    const leftovers: string[] = [];
    let left: Promise<void> | undefined;
    const leave = async (): Promise<void> => {
      await emptySlot(number);
      leftovers.push(...(await leftoversOf({ prefix })));
      stopReaper();
      lock.close();
    };
    const leaveOnce = (): Promise<void> => {
      left ??= leave();
      return left;
    };
    return { number, prefix, folder, leftovers, [Symbol.asyncDispose]: leaveOnce };
  }
  throw new DomainError(
    'LIMIT_EXCEEDED',
    `the maximum of ${slots} runs with network namespaces are already in progress`,
  );
}

/** Runs `body` in its own slot. Each leaked resource is a finding. */
export async function inSlot<Result>(findings: Findings, body: (slot: Slot) => Promise<Result>): Promise<Result> {
  await using slot = await claimSlot();
  const result = await body(slot);
  await slot[Symbol.asyncDispose]();
  for (const name of slot.leftovers) findings.add(`${name} was left behind`);
  return result;
}

/** Resolves with undefined if another process holds the lock. */
export function lockSlot(number: number): Promise<net.Server | undefined> {
  const server = net.createServer((socket) => socket.destroy());
  return new Promise((resolve) => {
    server.once('error', () => resolve(undefined));
    server.listen(`\0fleetmq-${prefixOf(number)}`, () => resolve(server.unref()));
  });
}

/** Removes everything that has the slot's prefix. The caller must hold the lock. */
export async function emptySlot(number: number): Promise<void> {
  const prefix = prefixOf(number);
  const namespaces = await namespacesOf(prefix);
  for (const name of namespaces) await endProcesses(name);
  for (const target of mountsOf(prefix)) await run('umount', ['-l', target]);
  await detachLoops(prefix);
  for (const name of namespaces) await run('ip', ['netns', 'delete', name]);
  for (const link of await linksOf(prefix)) await run('ip', ['link', 'delete', link]).catch(() => undefined);
  for (const name of fs.readdirSync(os.tmpdir())) {
    if (name.startsWith(`${prefix}-`)) fs.rmSync(path.join(os.tmpdir(), name), { recursive: true, force: true });
  }
}

/** Lists a slot's existing resources. */
export async function leftoversOf({ prefix }: Pick<Slot, 'prefix'>): Promise<readonly string[]> {
  const folders = fs.readdirSync(os.tmpdir()).filter((name) => name.startsWith(`${prefix}-`));
  return [
    ...(await namespacesOf(prefix)),
    ...(await linksOf(prefix)),
    ...mountsOf(prefix),
    ...loopsOf(prefix),
    ...folders,
  ];
}

function prefixOf(number: number): string {
  return `fmq${number}`;
}

async function namespacesOf(prefix: string): Promise<readonly string[]> {
  const lines = (await run('ip', ['netns', 'list'])).split('\n');
  return lines.map((line) => line.split(' ')[0] as string).filter((name) => name.startsWith(`${prefix}-`));
}

/** Lists the clients' end of the veth pair, and any links left by a partially created network. */
async function linksOf(prefix: string): Promise<readonly string[]> {
  const links = JSON.parse((await run('ip', ['-json', 'link', 'show'])) || '[]') as { readonly ifname: string }[];
  return links.map(({ ifname }) => ifname).filter((name) => name === prefix || name.startsWith(`${prefix}-`));
}

/** Newest first. */
function mountsOf(prefix: string): readonly string[] {
  const mounts = fs.readFileSync('/proc/mounts', 'utf8').trim().split('\n');
  const inside = path.join(os.tmpdir(), `${prefix}-`);
  const own = mounts
    .map((line) => line.split(' ') as [string, string])
    .filter(([source, target]) => source.startsWith(`${prefix}-`) || target.startsWith(inside));
  return own.map(([, target]) => target).reverse();
}

/** Lists the loop devices, such as `/dev/loop3`, that are attached to files in the slot's directory. */
function loopsOf(prefix: string): readonly string[] {
  return loopsOn(path.join(os.tmpdir(), `${prefix}-`));
}

/** Lists the loop devices whose backing file's path starts with `inside`. */
export function loopsOn(inside: string): readonly string[] {
  const loops = fs.readdirSync('/sys/block').filter((name) => name.startsWith('loop'));
  return loops.filter((name) => backingFileOf(name).startsWith(inside)).map((name) => `/dev/${name}`);
}

/** Returns an empty string if the device has no backing file or no longer exists. */
function backingFileOf(loop: string): string {
  try {
    return fs.readFileSync(`/sys/block/${loop}/loop/backing_file`, 'utf8').trim();
  } catch {
    return '';
  }
}

/** The kernel detaches a loop device when its last user closes it, so a missing device is not an error. */
async function detachLoops(prefix: string): Promise<void> {
  const deadlineMs = performance.now() + hangMs;
  for (let loops = loopsOf(prefix); loops.length > 0; loops = loopsOf(prefix)) {
    if (performance.now() > deadlineMs) throw new DomainError('TIMEOUT', `${loops.join()} cannot be detached`);
    for (const loop of loops) await run('losetup', ['-d', loop]).catch(() => undefined);
    await new Promise((resolve) => setTimeout(resolve, 20));
  }
}

async function endProcesses(namespace: string): Promise<void> {
  const deadlineMs = performance.now() + hangMs;
  for (;;) {
    const pids = (await run('ip', ['netns', 'pids', namespace])).split('\n').filter((pid) => pid !== '');
    if (pids.length === 0) return;
    for (const pid of pids) {
      try {
        process.kill(Number(pid), 'SIGKILL');
      } catch {
        // The process has already exited.
      }
    }
    if (performance.now() > deadlineMs)
      throw new DomainError('TIMEOUT', `processes ${pids.join()} in ${namespace} did not exit`);
    await new Promise((resolve) => setTimeout(resolve, 20));
  }
}

/** Starts a process that cleans up the slot when its stdin closes, which happens when this process exits. */
function startReaper(number: number): () => void {
  const entryPoint = fileURLToPath(new URL('./reaper.ts', import.meta.url));
  const reaper = spawn(process.execPath, ['--disable-warning=ExperimentalWarning', entryPoint, String(number)], {
    stdio: ['pipe', 'ignore', 'ignore'],
    detached: true,
  });
  reaper.on('error', () => undefined); // The next run cleans up then.
  reaper.stdin.on('error', () => undefined);
  reaper.unref();
  return () => {
    reaper.kill('SIGKILL');
  };
}
