/** Starts the examples in other languages, which build.ts has built. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { waitFor } from '@fleetmq/shared/testing/wait';
import { javaSkip, smallJvm } from '../../conformance/java/java.ts';
import { root } from '../../docs/testing/markdown.ts';
import { hasCommand, needsGo, needsPython, pythonClient } from '../../foreign/toolchains.ts';

export const [topic, group] = ['orders', 'baristas'];
export const longWait = { timeoutMs: 120_000, intervalMs: 50 };

const hasCurl = hasCommand('bash', '-c', 'curl --json {} --version && jq --version && openssl version');

export const python = (...args: string[]) => [pythonClient().command, ...args];
const java = (main: string) => ['java', ...smallJvm, '-cp', 'java/target/classes:java/target/dependency/*', main];
export const languages = {
  Python: { ...needsPython, command: () => python('python/main.py'), worker: () => python('python/worker.py') },
  Go: { ...needsGo, command: () => ['go/orders'], worker: () => ['go/emails'] },
  Java: { skip: javaSkip(), command: () => java('Main'), worker: () => java('Worker') },
  curl: {
    skip: !hasCurl && 'curl 7.82, jq or openssl is not installed',
    command: () => ['curl/main.sh'],
    worker: () => ['curl/worker.sh'],
  },
};

export function loginOf({ url, security }) {
  const { caFile, user, password } = security;
  return { FLEETMQ_URL: url, FLEETMQ_TLS_CA: caFile, FLEETMQ_USER: user, FLEETMQ_PASSWORD: password };
}

/** Collects the program's output. Disposing of it kills it. */
export function startProgram([command, ...args]: string[], env: Record<string, string>) {
  const child = spawn(command, args, {
    cwd: join(root, 'examples'),
    env: { PATH: process.env.PATH, PYTHONPATH: join(root, 'proto'), ...env },
  });
  const exitCode = once(child, 'close').then(([code]) => code);
  const program = {
    child,
    exitCode,
    lines: [] as string[],
    log: '',
    /** Fails at once, with the log, if the program exits first. */
    until(what: string, probe: () => unknown) {
      const describe = () => `${what}; the log of ${command}:\n${program.log}`;
      const check = () => {
        if (child.exitCode !== null) throw new Error(`the program exited before ${describe()}`);
        return probe();
      };
      return waitFor(describe, check, longWait);
    },
    stop(signal: NodeJS.Signals = 'SIGTERM') {
      child.kill(signal);
      return exitCode;
    },
    [Symbol.dispose]: () => void child.kill('SIGKILL'),
  };
  createInterface(child.stdout).on('line', (line) => program.lines.push(line));
  child.stderr.on('data', (chunk) => {
    program.log += chunk;
  });
  return program;
}
