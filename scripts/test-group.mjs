/**
 * Runs one test file in a process group of its own, which `node --test` cannot do. Node's runner loads this in place of the file,
 * and reads the file's results from the stdout that both share. When the file ends, times out or loses its runner, this kills the
 * group, so that no server outlives its test. It is plain JavaScript, because loading TypeScript would double its cost.
 */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync, writeSync } from 'node:fs';
import { relative, sep } from 'node:path';

const options = new URL(import.meta.url).searchParams;
const preload = new URL('../packages/shared/runtime/testing/seed-properties.ts', import.meta.url);
const file = process.argv[1];
/** On Windows, a process's children end with it unless they are detached, and services stop when their stdin closes. */
const hasProcessGroups = process.platform !== 'win32';
/** Installed packages must work with an unmodified Node, so their tests get no loader. */
const isInstallTest = relative('.', file).startsWith(`test${sep}install${sep}`);
const loader = isInstallTest ? '' : options.get('loader');

const child = spawn(process.execPath, [`--import=${preload}`, file], {
  detached: hasProcessGroups,
  stdio: ['ignore', 'inherit', 'inherit'],
  env: { ...process.env, NODE_OPTIONS: `${process.env.NODE_OPTIONS ?? ''} ${loader}` },
});
for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP']) process.on(signal, stop);
// The runner holds the other end of stdin, so this also notices that it was killed.
process.stdin.on('close', stop).resume();
setTimeout(timeOut, Number(options.get('timeoutMs')));

const [code, signal] = await once(child, 'exit');
signalGroup('SIGKILL');
if (signal !== null) report(`The file was ended by ${signal}.`);
if (process.platform === 'linux') report(`CPU time: ${childCpuMs()} ms`);
process.exit(code ?? 1);

function timeOut() {
  report('The file timed out: a timer, socket or child process was left open, or a wait has no deadline.');
  stop();
}

/** SIGTERM lets the fault tests remove their network namespaces and mounts. */
function stop() {
  signalGroup('SIGTERM');
  setTimeout(signalGroup, 5_000, 'SIGKILL');
}

function signalGroup(signal) {
  try {
    process.kill(hasProcessGroups ? -child.pid : child.pid, signal);
  } catch (error) {
    // macOS returns EPERM instead of ESRCH if the group has only zombies left.
    const hasEnded = error.code === 'ESRCH' || (error.code === 'EPERM' && process.platform === 'darwin');
    if (!hasEnded) throw error;
  }
}

function report(line) {
  try {
    writeSync(1, `${line}\n`);
  } catch {
    // The runner has ended, or is not reading. Cleaning up matters more than this line.
  }
}

/** The fields cutime and cstime of proc_pid_stat(5), which count ticks of 10 ms. */
function childCpuMs() {
  const stat = readFileSync('/proc/self/stat', 'utf8');
  const fields = stat.slice(stat.lastIndexOf(')') + 2).split(' ');
  return (Number(fields[13]) + Number(fields[14])) * 10;
}
