/** Runs the `fleetmq` command from the sources, as a supervisor would. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { root } from '../../../scripts/tools.ts';
import { startupCaches } from './startup-caches.ts';

/** Disposing of the result kills the process. `ready` resolves with its first line of JSON, and rejects if it exits first. */
export function fleetmq(
  args: readonly string[],
  variables: NodeJS.ProcessEnv = {},
  cwd?: string,
  checkout = root,
  through: readonly string[] = [],
) {
  const bin = join(checkout, 'apps/cli/bin/fleetmq.mjs');
  const env = { ...startupCaches, ...variables };
  const [program, ...words] = [...through, process.execPath, bin, ...args];
  const child = spawn(program, words, { cwd, env, stdio: ['ignore', 'pipe', 'pipe'] });
  const lines: string[] = [];
  const output = createInterface({ input: child.stdout }).on('line', (line) => lines.push(line));
  let stderr = '';
  child.stderr.setEncoding('utf8').on('data', (chunk: string) => {
    stderr += chunk;
  });
  const ended = once(child, 'close').then(([code]) => ({ code, stdout: lines.join('\n'), stderr }));
  const stop = (signal: NodeJS.Signals = 'SIGTERM') => {
    child.kill(signal);
    return ended;
  };
  return {
    pid: child.pid,
    ended,
    stop,
    stderr: () => stderr,
    async ready() {
      const failure = lines.length > 0 ? undefined : await Promise.race([once(output, 'line').then(() => {}), ended]);
      if (failure !== undefined) throw new Error(`fleetmq ${args.join(' ')}: exit ${failure.code}\n${failure.stderr}`);
      return JSON.parse(lines[0] as string);
    },
    [Symbol.asyncDispose]: async () => void (await stop('SIGKILL')),
  };
}
