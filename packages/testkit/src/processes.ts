/**
 * Runs a test cluster as separate processes, with free ports, fast elections and a temporary data directory. It builds
 * on the runtime's `startFleetProcesses`: it locates the services' entry points, manages the directory, connects a
 * client and waits until every broker is in service.
 */
import * as fs from 'node:fs';
import * as os from 'node:os';
import { fileURLToPath } from 'node:url';
import { prepareLocalSecurity } from '@fleetmq/certificates';
import type { Client } from '@fleetmq/client/node';
import { diskSpaceOf } from '@fleetmq/shared/node';
import {
  type FleetProcesses,
  type FleetProcessesOptions,
  type FleetRole,
  fleetSize,
  startFleetProcesses,
} from '@fleetmq/shared/runtime/fleet';
import { checkChoice, checkKeys, checkRoles } from './options.ts';
import { connectAdministrator, type FleetSecurity, fleetSecurityOf, type Secured } from './security.ts';
import { temporaryFolder } from './temporary-folder.ts';
import { waitForActiveBrokers } from './waiting.ts';

/** The options of `startTestFleet`. `flags` adds command-line flags by role, and `onStarted` receives each new process. */
export interface TestFleetOptions extends Pick<FleetProcessesOptions, 'flags' | 'onStarted'> {
  /** The number of controllers, from 1 to 9. Default: 3. */
  readonly controllers?: number;
  /** The number of brokers, from 1 to 9. Default: 3. */
  readonly brokers?: number;
  /** Whether to start a gateway. Without one, `client` connects to the brokers. Default: true. */
  readonly gateway?: boolean;
  /**
   * Runs the cluster in secured mode, with its own CA and an administrator; see `security`. `client` is logged in as the
   * administrator. With `'tls'`, the cluster uses TLS but stays in open mode, so nobody logs in. Default: false.
   */
  readonly secure?: boolean | 'tls';
  /**
   * The directory for the nodes' data and logs, which is kept afterward. Default: a temporary directory that is removed
   * with the cluster, unless the FLEETMQ_KEEP_DATA environment variable is set.
   */
  readonly dataFolder?: string;
  /**
   * Puts the temporary directory in `/dev/shm` if that has at least 1 GiB free, for tests that do not depend on a real
   * disk. It has no effect with `dataFolder`. Default: false.
   */
  readonly inMemory?: boolean;
  /**
   * How long each process may take to start, and then the brokers to come into service, in milliseconds. Default:
   * 60,000.
   */
  readonly startTimeoutMs?: number;
}

/** A cluster of separate processes. Disposing of it closes `client` and stops every process. */
export interface TestFleet extends AsyncDisposable {
  /** The nodes' processes, for stopping, killing and restarting them. */
  readonly processes: FleetProcesses;
  /** The gateway's base URL, for `connect({ url })` or any Connect, gRPC or gRPC-Web client. */
  readonly url: string;
  /** The `host:port` of each broker's client listener, for `connect({ brokers })`. */
  readonly brokers: readonly string[];
  /** A client that is connected to the gateway, or to the brokers if there is none. It is closed with the cluster. */
  readonly client: Client;
  /** The CA and the administrator of a cluster that was started with `secure: true`. */
  readonly security: FleetSecurity | undefined;
  /**
   * Resolves when exactly `count` brokers are in service.
   *
   * @throws TIMEOUT after `timeoutMs` milliseconds (default: 30,000).
   */
  waitForActiveBrokers(count: number, timeoutMs?: number): Promise<void>;
}

const memoryFolderBytesMin = 1024 ** 3;

/**
 * Starts each controller, broker and gateway as a separate process, and resolves when every broker is in service. Use
 * it to test signals, memory use or real disks; otherwise `startFleet` starts much faster.
 *
 * @throws INVALID_CONFIG for an unknown option, or if a node count is invalid.
 * @throws TIMEOUT if the brokers are not in service within `startTimeoutMs`. A process that fails to start also rejects
 *   the call.
 * @example
 * await using fleet = await startTestFleet({ controllers: 1, brokers: 1 });
 * await fleet.client.admin.topics.create('orders');
 */
export function startTestFleet(options: TestFleetOptions & { readonly secure: true }): Promise<TestFleet & Secured>;
export function startTestFleet(options?: TestFleetOptions): Promise<TestFleet>;
export async function startTestFleet(options: TestFleetOptions = {}): Promise<TestFleet> {
  checkTestFleetOptions(options);
  await using stack = new AsyncDisposableStack();
  const { controllers = 3, brokers = 3, gateway = true, startTimeoutMs = 60_000 } = options;
  const dataFolder = options.dataFolder ?? temporaryFolder(stack, options.inMemory ? memoryFolder() : os.tmpdir());
  const files = options.secure ? await prepareLocalSecurity(dataFolder, fleetSize(options)) : undefined;
  const mode = options.secure === 'tls' ? 'open' : 'secured';
  const security = files && fleetSecurityOf(files);
  const processes = stack.use(
    await startFleetProcesses({
      controllers,
      brokers,
      gateway,
      dataFolder,
      security: files && { ...files, mode },
      entryPoint: mainOf,
      startTimeoutMs,
      ...(options.flags !== undefined && { flags: options.flags }),
      ...(options.onStarted !== undefined && { onStarted: options.onStarted }),
    }),
  );
  const entrance = gateway ? { url: processes.url } : { brokers: processes.brokerAddresses };
  const client = stack.use(
    await connectAdministrator({ ...entrance, timeoutMs: startTimeoutMs, clientId: 'testkit' }, security, mode),
  );
  await waitForActiveBrokers(client, brokers, startTimeoutMs);
  const owned = stack.move();
  return {
    processes,
    url: processes.url,
    brokers: processes.brokerAddresses,
    client,
    security,
    waitForActiveBrokers: (count, timeoutMs = 30_000) => waitForActiveBrokers(client, count, timeoutMs),
    [Symbol.asyncDispose]: () => owned.disposeAsync(),
  };
}

function checkTestFleetOptions(options: TestFleetOptions): void {
  checkKeys('startTestFleet()', options, [
    'controllers',
    'brokers',
    'gateway',
    'secure',
    'dataFolder',
    'inMemory',
    'startTimeoutMs',
    'flags',
    'onStarted',
  ]);
  checkChoice('gateway', options.gateway, [true, false]);
  checkChoice('secure', options.secure, [true, false, 'tls']);
  checkChoice('inMemory', options.inMemory, [true, false]);
  checkRoles('flags', options.flags);
}

/** Returns the path of the entry point for a role's service, for starting it with Node. */
export function mainOf(role: FleetRole): string {
  return fileURLToPath(import.meta.resolve(`@fleetmq/${role}/main`));
}

/** `/dev/shm` is small in many containers. */
function memoryFolder(): string {
  const folder = '/dev/shm';
  if (!fs.existsSync(folder)) return os.tmpdir();
  const { freeBytes } = diskSpaceOf(fs.statfsSync(folder));
  return freeBytes >= memoryFolderBytesMin ? folder : os.tmpdir();
}
