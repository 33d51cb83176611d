/**
 * The cluster under test as real processes, each in its own network namespace. Three controllers and a gateway use
 * ordinary directories, and three brokers each have a disk whose power can be cut.
 */
import * as path from 'node:path';
import { assert } from '@fleetmq/shared';
import { type FleetProcesses, type FleetRole, startFleetProcesses } from '@fleetmq/shared/runtime/fleet';
import { mainOf } from '@fleetmq/testkit';
import { clients, cutBetween, type NodeName } from '../chaos/links.ts';
import { PrivateNetwork } from '../chaos/network.ts';
import type { Slot } from '../chaos/slot.ts';
import { type TrialFleet, trialFlags } from '../trial/fleet.ts';
import { ImageDisk, shareMounts } from './image-disk.ts';
import { Plug } from './plug.ts';
import type { PowerCut } from './rounds.ts';

export interface PowerFleetOptions {
  readonly slot: Slot;
  /** Called when a process exits unexpectedly. */
  readonly onUnexpectedEnd: (text: string) => void;
  /** Whether brokers will restart often enough to justify one extra restart that warms the compile cache. */
  readonly startsOften: boolean;
}

export const brokerIds: readonly number[] = [1, 2, 3];
const controllers = 3;
const basePort = 7_600;
/** The image is sparse, so only written data uses space. */
const diskMiB = 2_048;

const nodeOf = (role: FleetRole, id: number): NodeName =>
  role === 'controller' ? `c${id}` : role === 'broker' ? `b${id}` : 'gw';
const brokerNode = (id: number): NodeName => nodeOf('broker', id);

export class PowerFleet implements TrialFleet {
  readonly brokerIds = brokerIds;
  readonly #processes: FleetProcesses;
  readonly #network: PrivateNetwork;
  readonly #nodes: readonly NodeName[];
  readonly #disks: readonly ImageDisk[];
  readonly #plug: Plug;
  readonly #stack: AsyncDisposableStack;

  private constructor(parts: {
    readonly processes: FleetProcesses;
    readonly network: PrivateNetwork;
    readonly nodes: readonly NodeName[];
    readonly disks: readonly ImageDisk[];
    readonly plug: Plug;
    readonly stack: AsyncDisposableStack;
  }) {
    this.#processes = parts.processes;
    this.#network = parts.network;
    this.#nodes = parts.nodes;
    this.#disks = parts.disks;
    this.#plug = parts.plug;
    this.#stack = parts.stack;
  }

  static async start({ slot, onUnexpectedEnd, startsOften }: PowerFleetOptions): Promise<PowerFleet> {
    const controllerNodes = Array.from({ length: controllers }, (_, index) => nodeOf('controller', index + 1));
    const nodes = [...controllerNodes, ...brokerIds.map(brokerNode), nodeOf('gateway', 1)];
    const network = await PrivateNetwork.create(slot, nodes);
    await using stack = new AsyncDisposableStack();
    const plug = stack.use(await Plug.start());
    await shareMounts(slot.folder);
    const disks: ImageDisk[] = [];
    for (const id of brokerIds) disks.push(await ImageDisk.create(path.join(slot.folder, `broker-${id}`), diskMiB));
    const processes = stack.use(
      await startFleetProcesses({
        controllers,
        brokers: brokerIds.length,
        dataFolder: slot.folder,
        ports: basePort,
        entryPoint: mainOf,
        flags: trialFlags,
        hostOf: (role, id) => network.addressOf(nodeOf(role, id)),
        throughOf: (role, id) => network.through(nodeOf(role, id)),
        onUnexpectedEnd: ({ name }, end) =>
          onUnexpectedEnd(`${name} exited unexpectedly: ${end.signal ?? `code ${end.code}`}`),
      }),
    );
    if (startsOften) await warm(processes);
    return new PowerFleet({ processes, network, nodes, disks, plug, stack: stack.move() });
  }

  get url(): string {
    return this.#processes.url;
  }

  get brokerAddresses(): readonly string[] {
    return this.#processes.brokerAddresses;
  }

  get logFolder(): string {
    return path.join(this.#processes.dataFolder, 'logs');
  }

  diskFolder(id: number): string {
    return this.#diskOf(id).folder;
  }

  /** Cuts the power to the brokers' disks and processes. A silent cut also drops their network links. */
  async cut({ victims, isSilent }: PowerCut): Promise<void> {
    const folders = victims.map((id) => this.diskFolder(id));
    const pids = victims.map((id) => this.#processes.member('broker', id).pid);
    await Promise.all([this.#plug.pull({ folders, pids }), ...(isSilent ? victims.map((id) => this.#unplug(id)) : [])]);
    await Promise.all(victims.map((id) => this.#processes.kill('broker', id)));
  }

  /** Restores a broker's disk and network links. */
  async supply(id: number): Promise<void> {
    await this.#diskOf(id).recover();
    await this.#network.heal(brokerNode(id));
  }

  /** Resolves when the broker is ready. */
  async startBroker(id: number): Promise<void> {
    await this.#processes.restart('broker', id);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#stack.disposeAsync();
  }

  #unplug(id: number): Promise<void> {
    const node = brokerNode(id);
    const others = [...this.#nodes.filter((each) => each !== node), clients];
    return this.#network.inject(node, { cuts: cutBetween([node], others) });
  }

  #diskOf(id: number): ImageDisk {
    const disk = this.#disks[id - 1];
    assert(disk !== undefined, `there is no broker ${id}`);
    return disk;
  }
}

/** Fills the compile cache. A process writes it only on a clean exit, which never happens in a power cut. */
async function warm(processes: FleetProcesses): Promise<void> {
  await processes.kill('broker', 1, 'SIGTERM');
  await processes.restart('broker', 1);
}
