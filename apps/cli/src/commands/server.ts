/**
 * `fleetmq server`: replaces this process with a service, or with the single-node server in `server/`. Node reads its heap and
 * thread pool sizes only at startup, so it has to start again. The process keeps its PID, and a supervisor's signals and the
 * exit code need no forwarding. Windows cannot replace a process, so there the service runs as a child.
 */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { flushCompileCache } from 'node:module';
import { totalmem } from 'node:os';
import { fileURLToPath } from 'node:url';
import { peekStatedLimit, startupEnvironment, startupNodeFlags, stateMemoryLimit } from '@fleetmq/shared/node';
import type { FleetRole } from '@fleetmq/shared/runtime/fleet';
import { memoryLimitBytes } from '@fleetmq/shared/runtime/memory-limit';
import { connectionSettings } from '../connection/settings.ts';
import { exitCode, UsageError } from '../failure.ts';
import type { Terminal } from '../terminal.ts';

/** These configure the other commands, and a service would reject them as unknown settings. */
const clientVariables = [
  ...['CONTEXT', 'PASSWORD', 'NEW_PASSWORD', 'TOKEN'].map((name) => `FLEETMQ_${name}`),
  ...Object.values(connectionSettings).map(({ variable }) => variable),
];

interface ServerOptions {
  readonly role?: FleetRole;
  readonly port?: number;
}

export async function server(
  { env, interrupted }: Terminal,
  given: readonly string[],
  options: ServerOptions,
): Promise<void> {
  if (interrupted.aborted) return;
  const { role } = options;
  const settings = withPort(given, options);
  const main =
    role === undefined ? new URL('../server/main.ts', import.meta.url) : import.meta.resolve(`@fleetmq/${role}/main`);
  const statedBytes = peekStatedLimit(settings, env);
  if (statedBytes !== undefined) stateMemoryLimit(statedBytes);
  const limitBytes = memoryLimitBytes();
  const isSeenByNode = limitBytes === Math.min(process.constrainedMemory() || Number.POSITIVE_INFINITY, totalmem());
  const heap = heapFlags(env['NODE_OPTIONS'], limitBytes, isSeenByNode);
  // A flag would override the same flag in NODE_OPTIONS.
  const isUnset = (flag: string): boolean => !env['NODE_OPTIONS']?.includes(flag.replace(/=.*/, ''));
  const nodeFlags = startupNodeFlags().filter(isUnset);
  const inherited = Object.entries(env).filter(([name]) => !clientVariables.includes(name));
  const args = [...nodeFlags, ...heap, ...process.execArgv, fileURLToPath(main), ...settings];
  const variables = { ...startupEnvironment(), ...Object.fromEntries(inherited) };
  if (process.platform === 'win32') return await runAsChild(args, variables);
  if (process.execve === undefined) {
    throw new UsageError('fleetmq server does not run on this system: use the container image, or fleetmq dev');
  }
  // Node writes the cache at exit, which a replaced process never reaches.
  flushCompileCache();
  process.execve(process.execPath, [process.execPath, ...args], variables);
}

function withPort(settings: readonly string[], { role, port }: ServerOptions): readonly string[] {
  if (port === undefined) return settings;
  if (role === 'controller') {
    throw new UsageError(
      '--port sets the port for clients, which a controller lacks',
      `--listen.internal.port ${port}`,
    );
  }
  if (settings.some((word) => word.split('=')[0] === '--listen.client.port')) {
    throw new UsageError('--port and --listen.client.port are the same setting', 'give only one of them');
  }
  return [`--listen.client.port=${port}`, ...settings];
}

/**
 * Node gives its heap half of a memory limit, and at least 256 MiB. Under a small limit, the code and full queues need more than that,
 * and V8 would abort before the memory budget has anything to refuse. Node sees only its own cgroup and the machine, so any other
 * limit always needs the flag.
 */
export function heapFlags(
  nodeOptions: string | undefined,
  limitBytes: number | undefined,
  isSeenByNode = true,
): string[] {
  const isSet = /--max[-_](old[-_]space|heap)[-_]size/.test(nodeOptions ?? '');
  if (isSet || limitBytes === undefined) return [];
  const limitMiB = limitBytes / 2 ** 20;
  const nodeMiB = Math.floor(Math.min(Math.max(limitMiB / 2, 256), 4_096));
  const raisedMiB = limitMiB < 2_048 ? Math.floor(Math.min((3 * limitMiB) / 4, limitMiB / 2 + 192)) : 0;
  if (isSeenByNode && raisedMiB <= nodeMiB) return [];
  return [`--max-old-space-size=${Math.max(nodeMiB, raisedMiB)}`];
}

/** The console delivers Ctrl-C to the child too. If this process is killed, Windows ends the child through Node's job object. */
async function runAsChild(args: readonly string[], env: NodeJS.ProcessEnv): Promise<never> {
  const [code] = await once(spawn(process.execPath, args, { env, stdio: 'inherit' }), 'exit');
  process.exit(code ?? exitCode.failed);
}
