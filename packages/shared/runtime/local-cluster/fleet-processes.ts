/**
 * Runs a cluster as local processes: controllers, brokers and a gateway, on the loopback interface or on hosts that the
 * caller provides. `fleetmq dev`, tests and benchmarks use it. It never restarts a process automatically.
 *
 * All processes start together, because brokers and gateways wait for their controllers. A failed start stops whatever was started.
 * The stop order is the gateway, then all brokers, then the controllers. `dataFolder` holds `controller-1`, `broker-1`, ... and `logs`.
 */
import * as fs from 'node:fs';
import * as path from 'node:path';
import { DomainError } from '@fleetmq/shared';
import { FleetPlan, type FleetSecurityFiles } from './fleet-plan.ts';
import { type FleetPorts, type FleetSize, fleetSize, freePorts, plannedPorts } from './fleet-ports.ts';
import { type FleetRole, type ProcessEnd, ServiceProcess } from './service-process.ts';

export interface FleetProcessesOptions {
  /** Default 3, 1 to 9. */
  readonly controllers?: number;
  /** Default 3, 1 to 9. */
  readonly brokers?: number;
  /** Default true. */
  readonly gateway?: boolean;
  /** Created if it does not exist. */
  readonly dataFolder: string;
  /** A base port for the fixed plan (see fleet-ports.ts), or 'free'. Default 'free'. */
  readonly ports?: number | 'free';
  /** Runs the cluster in secured mode. Default: open mode. */
  readonly security?: FleetSecurityFiles | undefined;
  /** Path of a role's `main.ts`. */
  readonly entryPoint: (role: FleetRole) => string;
  /** More flags per role, such as `--log.level=debug`; the last value of a flag wins. A function is called each time a process starts. */
  readonly flags?: Partial<Readonly<Record<FleetRole, readonly string[] | ((id: number) => readonly string[])>>>;
  /** The host that a process listens on. For any other interface than loopback, `ports` must be a base port. Default 127.0.0.1. */
  readonly hostOf?: (role: FleetRole, id: number) => string;
  /** A wrapper command for a process (see ServiceProcessOptions.through), called each time it starts. Default: none. */
  readonly throughOf?: (role: FleetRole, id: number) => readonly string[];
  /** How long each process may take to become ready. Default 60 s. */
  readonly startTimeoutMs?: number;
  /** How long each process may take to stop before it is killed. Default 75 s. */
  readonly stopTimeoutMs?: number;
  /** Called for each process once it is spawned, before it is ready. */
  readonly onStarted?: (member: ServiceProcess) => void;
  /** Called when a process exits without having been stopped or killed through this class. */
  readonly onUnexpectedEnd?: (member: ServiceProcess, end: ProcessEnd) => void;
  /** Aborts the start. */
  readonly signal?: AbortSignal;
}

/** Resolves when every process is ready. */
export async function startFleetProcesses(options: FleetProcessesOptions): Promise<FleetProcesses> {
  const size = fleetSize(options);
  const { ports = 'free' } = options;
  const plan = ports === 'free' ? await freePorts(size) : plannedPorts(ports, size);
  fs.mkdirSync(path.join(options.dataFolder, 'logs'), { recursive: true });
  const fleet = new FleetProcesses(options, plan);
  try {
    await fleet.start();
    return fleet;
  } catch (error) {
    await fleet.stop();
    throw error;
  }
}

/** @throws DomainError INVALID_CONFIG if the directory has a different number of controllers, since their first start fixed the quorum. */
export function checkDataFolder(dataFolder: string, { controllers }: Pick<FleetSize, 'controllers'>): void {
  const known = idsIn(dataFolder, 'controller').length;
  if (known !== 0 && known !== controllers) throw sizeMismatch(dataFolder, 'controllers', known, controllers);
}

/** @throws DomainError INVALID_CONFIG if the directory has brokers that would not be started, leaving their partitions offline. */
export function checkBrokerCount(dataFolder: string, { brokers }: Pick<FleetSize, 'brokers'>): void {
  const known = Math.max(0, ...idsIn(dataFolder, 'broker'));
  if (known > brokers) throw sizeMismatch(dataFolder, 'brokers', known, brokers);
}

function idsIn(dataFolder: string, role: FleetRole): number[] {
  const names = fs.existsSync(dataFolder) ? fs.readdirSync(dataFolder) : [];
  return names.flatMap((name) => new RegExp(`^${role}-(\\d+)$`).exec(name)?.[1] ?? []).map(Number);
}

function sizeMismatch(dataFolder: string, what: keyof FleetSize, known: number, wanted: number): DomainError {
  const text = `${what} is ${wanted}, but the cluster in ${dataFolder} has ${known}: start as many, or use another data directory`;
  return new DomainError('INVALID_CONFIG', text);
}

export class FleetProcesses implements AsyncDisposable {
  readonly ports: FleetPorts;
  readonly #options: FleetProcessesOptions;
  readonly #plan: FleetPlan;
  readonly #members = new Map<string, ServiceProcess>();
  /** Processes that were asked to exit. */
  readonly #leaving = new Set<ServiceProcess>();
  #stopped: Promise<void> | undefined;

  constructor(options: FleetProcessesOptions, ports: FleetPorts) {
    this.#options = options;
    this.#plan = new FleetPlan({ ...options, ports });
    this.ports = ports;
  }

  /** Base URL of the gateway. */
  get url(): string {
    return this.#plan.url;
  }

  /** `host:port` of the brokers' client listeners. */
  get brokerAddresses(): readonly string[] {
    return this.#plan.brokerAddresses;
  }

  /** `host:port` of the controllers' internal listeners. */
  get controllerAddresses(): readonly string[] {
    return this.#plan.controllerAddresses;
  }

  get dataFolder(): string {
    return this.#options.dataFolder;
  }

  get members(): readonly ServiceProcess[] {
    return [...this.#members.values()];
  }

  /** Returns a member's current or most recent process. Throws INVALID_REQUEST if it never had one. */
  member(role: FleetRole, id = 1): ServiceProcess {
    const member = this.#members.get(keyOf(role, id));
    if (member === undefined) throw new DomainError('INVALID_REQUEST', `the cluster has no ${role} ${id}`);
    return member;
  }

  /** Starts every process. `startFleetProcesses` calls it. */
  async start(): Promise<void> {
    const { controllers, brokers } = this.ports;
    await Promise.all([
      ...controllers.map((_, index) => this.#start('controller', index + 1)),
      ...brokers.map((_, index) => this.#start('broker', index + 1)),
      ...(this.#options.gateway === false ? [] : [this.#start('gateway', 1)]),
    ]);
  }

  /** Sends a signal and does not wait: for SIGSTOP and SIGCONT. */
  signal(role: FleetRole, id: number, signal: NodeJS.Signals): void {
    this.member(role, id).signal(signal);
  }

  /** Sends one process a signal (default SIGKILL) and waits for it to exit. */
  async kill(role: FleetRole, id: number, signal: NodeJS.Signals = 'SIGKILL'): Promise<ProcessEnd> {
    const member = this.member(role, id);
    this.#leaving.add(member);
    member.signal(signal);
    return await member.ended;
  }

  /** Restarts a process with the same ports and data. Resolves when it is ready. */
  async restart(role: FleetRole, id: number): Promise<ServiceProcess> {
    const member = this.member(role, id);
    if (member.isRunning) await this.#stopMember(member);
    return await this.#start(role, id);
  }

  /** Stops every process, in order, and waits for them to exit. */
  stop(): Promise<void> {
    this.#stopped ??= this.#stop();
    return this.#stopped;
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.stop();
  }

  async #stop(): Promise<void> {
    for (const role of ['gateway', 'broker', 'controller'] as const) {
      const running = this.members.filter((member) => member.role === role);
      await Promise.all(running.map((member) => this.#stopMember(member)));
    }
  }

  async #stopMember(member: ServiceProcess): Promise<void> {
    this.#leaving.add(member);
    // A process that is paused by SIGSTOP does not handle SIGTERM.
    member.signal('SIGCONT');
    await member.stop(this.#options.stopTimeoutMs ?? 75_000);
  }

  async #start(role: FleetRole, id: number): Promise<ServiceProcess> {
    const { entryPoint, dataFolder, throughOf, startTimeoutMs = 60_000, signal } = this.#options;
    signal?.throwIfAborted();
    const { [role]: more = [] } = this.#options.flags ?? {};
    const member = new ServiceProcess({
      role,
      id,
      entryPoint: entryPoint(role),
      flags: [...this.#plan.flagsOf(role, id), ...(typeof more === 'function' ? more(id) : more)],
      logFile: path.join(dataFolder, 'logs', `${role}-${id}.log`),
      through: throughOf?.(role, id),
    });
    this.#members.set(keyOf(role, id), member);
    this.#options.onStarted?.(member);
    await member.ready(startTimeoutMs, signal);
    void member.ended.then((end) => {
      if (!this.#leaving.has(member)) this.#options.onUnexpectedEnd?.(member, end);
    });
    return member;
  }
}

function keyOf(role: FleetRole, id: number): string {
  return `${role}-${id}`;
}

export { FleetPlan, type FleetPlanOptions, type FleetSecurityFiles } from './fleet-plan.ts';
export { type FleetPorts, fleetSize, freePorts } from './fleet-ports.ts';
export {
  type FleetRole,
  type ListenerAddress,
  type ProcessEnd,
  ServiceProcess,
  serviceEnvironment,
  serviceNodeFlags,
} from './service-process.ts';
