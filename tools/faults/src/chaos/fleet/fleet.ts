/**
 * The cluster under test as real processes: three controllers, three brokers and a gateway. Each has its own network
 * namespace and an adjustable wall clock. The brokers store their data on small disks that can be filled.
 */
import * as path from 'node:path';
import { assert } from '@fleetmq/shared';
import {
  type FleetProcesses,
  type FleetRole,
  type ServiceProcess,
  startFleetProcesses,
} from '@fleetmq/shared/runtime/fleet';
import { mainOf } from '@fleetmq/testkit';
import { type TrialFleet, trialFlags } from '../../trial/fleet.ts';
import type { NodeName } from '../links.ts';
import { PrivateNetwork } from '../network.ts';
import type { Slot } from '../slot.ts';
import { mountSmallDisk } from '../small-disk.ts';
import { FakeClock, removeDeadClocks } from './clocks.ts';

/** One process of the cluster, and its fault state. */
export interface Member {
  readonly role: FleetRole;
  readonly id: number;
  /** `broker 2` */
  readonly name: string;
  readonly node: NodeName;
  readonly clock: FakeClock;
  /** Whether a fault is affecting its process or its disk. */
  isHeld: boolean;
  /** Whether the process is allowed to exit on its own. */
  mayEnd: boolean;
  /** The command prefix for the next start, such as strace. */
  tracing: readonly string[];
}

export interface ChaosFleetOptions {
  readonly slot: Slot;
  readonly diskMiB: number;
  /** Called when a process exits unexpectedly. */
  readonly onUnexpectedEnd: (text: string) => void;
}

const size = { controller: 3, broker: 3, gateway: 1 } as const;
const basePort = 7_600;
const letters: Readonly<Record<FleetRole, string>> = { controller: 'c', broker: 'b', gateway: 'g' };

export class ChaosFleet implements TrialFleet {
  readonly members: readonly Member[];
  readonly network: PrivateNetwork;
  readonly #processes: FleetProcesses;

  private constructor(members: readonly Member[], network: PrivateNetwork, processes: FleetProcesses) {
    this.members = members;
    this.network = network;
    this.#processes = processes;
  }

  static async start({ slot, diskMiB, onUnexpectedEnd }: ChaosFleetOptions): Promise<ChaosFleet> {
    const members = makeMembers(slot);
    const memberOf = (role: FleetRole, id: number): Member => find(members, role, id);
    const nodes = members.map(({ node }) => node);
    const network = await PrivateNetwork.create(slot, nodes);
    for (const { role, id } of members) {
      if (role === 'broker') await mountSmallDisk(slot, path.join(slot.folder, `broker-${id}`), diskMiB);
    }
    const processes = await startFleetProcesses({
      controllers: size.controller,
      brokers: size.broker,
      dataFolder: slot.folder,
      ports: basePort,
      entryPoint: mainOf,
      flags: trialFlags,
      hostOf: (role, id) => network.addressOf(memberOf(role, id).node),
      throughOf: (role, id) => {
        const { node, tracing, clock } = memberOf(role, id);
        return [...network.through(node), ...tracing, ...clock.through];
      },
      onUnexpectedEnd: ({ role, id, name }, end) => {
        if (!memberOf(role, id).mayEnd)
          onUnexpectedEnd(`${name} exited unexpectedly: ${end.signal ?? `code ${end.code}`}`);
      },
    });
    return new ChaosFleet(members, network, processes);
  }

  get url(): string {
    return this.#processes.url;
  }

  get brokerAddresses(): readonly string[] {
    return this.#processes.brokerAddresses;
  }

  get brokerIds(): readonly number[] {
    return this.membersOf('broker').map(({ id }) => id);
  }

  get logFolder(): string {
    return path.join(this.#processes.dataFolder, 'logs');
  }

  diskFolder(brokerId: number): string {
    return path.join(this.#processes.dataFolder, `broker-${brokerId}`);
  }

  membersOf(role: FleetRole): readonly Member[] {
    return this.members.filter((member) => member.role === role);
  }

  process({ role, id }: Member): ServiceProcess {
    return this.#processes.member(role, id);
  }

  async kill({ role, id }: Member): Promise<void> {
    await this.#processes.kill(role, id);
    removeDeadClocks();
  }

  /** Sends SIGTERM, as an operator would. */
  async stop({ role, id }: Member): Promise<void> {
    await this.#processes.kill(role, id, 'SIGTERM');
  }

  /** Starts the process, stopping it first if it is running. Resolves when it is ready. */
  async start(member: Member): Promise<void> {
    const { role, id } = member;
    if (this.process(member).isRunning) await this.stop(member);
    await this.#processes.restart(role, id);
  }

  /** For SIGSTOP and SIGCONT. */
  signal({ role, id }: Member, signal: NodeJS.Signals): void {
    this.#processes.signal(role, id, signal);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#processes.stop();
    removeDeadClocks();
  }
}

function makeMembers(slot: Slot): readonly Member[] {
  const roles = Object.keys(size) as FleetRole[];
  return roles.flatMap((role) =>
    Array.from({ length: size[role] }, (_, index): Member => {
      const id = index + 1;
      const node = `${letters[role]}${id}`;
      const clock = new FakeClock(path.join(slot.folder, `clock-${node}`));
      const name = role === 'gateway' ? 'the gateway' : `${role} ${id}`;
      return { role, id, name, node, clock, isHeld: false, mayEnd: false, tracing: [] };
    }),
  );
}

function find(members: readonly Member[], role: FleetRole, id: number): Member {
  const member = members.find((each) => each.role === role && each.id === id);
  assert(member !== undefined, `there is no ${role} ${id}`);
  return member;
}
