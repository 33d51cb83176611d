/**
 * Chooses the ports of a local cluster, either by a fixed plan from a base port or from unused ports. All are chosen before the first
 * process starts, because controllers must know each other's ports, and a restarted process keeps its own.
 *
 * For base 7600, the gateway uses 7600 (ops 7609), broker n 7600 + 10n (internal +1, ops +9), and controller n 7701 + 10n (ops
 * 7709 + 10n). Unused ports are found by binding them all and releasing them. If another program takes one in between, the start
 * fails with "port in use".
 */
import * as net from 'node:net';
import { DomainError } from '@fleetmq/shared';
import { nodeRandom } from '../ports/node-random.ts';

export interface GatewayPorts {
  readonly client: number;
  readonly ops: number;
}
export interface BrokerPorts extends GatewayPorts {
  readonly internal: number;
}
export interface ControllerPorts {
  readonly internal: number;
  readonly ops: number;
}

export interface FleetPorts {
  readonly gateway: GatewayPorts;
  readonly brokers: readonly BrokerPorts[];
  readonly controllers: readonly ControllerPorts[];
}

export interface FleetSize {
  /** 1 to 9. */
  readonly brokers: number;
  /** 1 to 9. */
  readonly controllers: number;
}

/** Defaults to 3 of each. Throws INVALID_CONFIG unless both counts are from 1 to 9. */
export function fleetSize({ controllers = 3, brokers = 3 }: Partial<FleetSize>): FleetSize {
  for (const [what, count] of Object.entries({ controllers, brokers })) {
    if (Number.isInteger(count) && count >= 1 && count <= 9) continue;
    throw new DomainError('INVALID_CONFIG', `${what} is ${count}, expected 1 to 9`);
  }
  return { controllers, brokers };
}

/** Returns the ports of the fixed plan. Throws INVALID_CONFIG unless they are all from 1 to 65535. */
export function plannedPorts(base: number, size: FleetSize): FleetPorts {
  const last = base + 100 + 10 * size.controllers + 9;
  if (!Number.isInteger(base) || base < 1 || last > 65_535) {
    throw new DomainError('INVALID_CONFIG', `ports ${base} to ${last} are not all within 1 to 65535`);
  }
  return {
    gateway: { client: base, ops: base + 9 },
    brokers: Array.from({ length: size.brokers }, (_, index) => {
      const first = base + 10 * (index + 1);
      return { client: first, internal: first + 1, ops: first + 9 };
    }),
    controllers: Array.from({ length: size.controllers }, (_, index) => {
      const first = base + 100 + 10 * (index + 1);
      return { internal: first + 1, ops: first + 9 };
    }),
  };
}

/** Unused ports on 127.0.0.1. Successive calls in one process return different ports. */
export async function freePorts(size: FleetSize): Promise<FleetPorts> {
  const servers = await listenAnywhere(2 + 3 * size.brokers + 2 * size.controllers);
  const ports = servers.map((server) => (server.address() as net.AddressInfo).port);
  await Promise.all(servers.map((server) => new Promise((resolve) => server.close(resolve))));
  const next = (): number => ports.pop() as number;
  return {
    gateway: { client: next(), ops: next() },
    brokers: Array.from({ length: size.brokers }, () => ({ client: next(), internal: next(), ops: next() })),
    controllers: Array.from({ length: size.controllers }, () => ({ internal: next(), ops: next() })),
  };
}

/**
 * The range is below the ephemeral ports, so that an outgoing connection never takes the port of a process that is restarting.
 * For the same reason, each of the first four workers of `node --test` gets its own quarter.
 */
const testWorker = ['1', '2', '3', '4'].indexOf(process.env['NODE_TEST_WORKER_ID'] ?? '');
const range = testWorker < 0 ? { first: 15_000, count: 17_000 } : { first: 15_000 + 4_250 * testWorker, count: 4_250 };
let turn = Math.floor(nodeRandom.next() * range.count);

async function listenAnywhere(count: number): Promise<readonly net.Server[]> {
  const servers: net.Server[] = [];
  for (let tries = 0; servers.length < count; tries++) {
    if (tries === range.count) throw new DomainError('LIMIT_EXCEEDED', `cannot find ${count} free ports`);
    turn = (turn + 1) % range.count;
    const server = await listenOn(range.first + turn);
    if (server !== undefined) servers.push(server);
  }
  return servers;
}

/** Resolves with undefined if the port is in use. */
function listenOn(port: number): Promise<net.Server | undefined> {
  const server = net.createServer();
  return new Promise((resolve) => {
    server.once('error', () => resolve(undefined));
    server.listen({ host: '127.0.0.1', port }, () => resolve(server));
  });
}
