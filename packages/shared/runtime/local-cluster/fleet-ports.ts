/**
 * Which port each process of a local fleet listens on: by a fixed plan from one base port, or free ones. All are chosen before
 * the first process starts, since controllers must know each other's, and a process that is started again keeps its own.
 *
 * Plan for base 7600: gateway 7600 (ops 7609); broker n 7600 + 10n (internal +1, ops +9); controller n 7700 + 10n + 1 (ops 7700
 * + 10n + 9). Free ports are found by binding them all at once and letting go: another program may take one in between,
 * and then the start fails with "port in use".
 */
import * as net from 'node:net';
import { DomainError } from '@fleetmq/shared';
import { nodeRandom } from '../node-random.ts';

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

/** Default 3 of each. INVALID_CONFIG when they are not 1 to 9. */
export function fleetSize({ controllers = 3, brokers = 3 }: Partial<FleetSize>): FleetSize {
  for (const [what, count] of Object.entries({ controllers, brokers })) {
    if (Number.isInteger(count) && count >= 1 && count <= 9) continue;
    throw new DomainError('INVALID_CONFIG', `${what} is ${count}, expected 1 to 9`);
  }
  return { controllers, brokers };
}

/** The ports of the plan. INVALID_CONFIG when they do not fit below 65536. */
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

/** Ports of 127.0.0.1 that nobody listens on now; no two calls of one process get the same ones. */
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

/** Below the ranges from which systems take ports for connections: whoever starts again finds its port free. */
const range = { first: 15_000, count: 17_000 };
let turn = Math.floor(nodeRandom.next() * range.count);

async function listenAnywhere(count: number): Promise<readonly net.Server[]> {
  const servers: net.Server[] = [];
  for (let tries = 0; servers.length < count; tries++) {
    if (tries === range.count)
      throw new DomainError('LIMIT_EXCEEDED', `${count} ports are wanted, and too few are free`);
    turn = (turn + 1) % range.count;
    const server = await listenOn(range.first + turn);
    if (server !== undefined) servers.push(server);
  }
  return servers;
}

/** Undefined when somebody else does. */
function listenOn(port: number): Promise<net.Server | undefined> {
  const server = net.createServer();
  return new Promise((resolve) => {
    server.once('error', () => resolve(undefined));
    server.listen({ host: '127.0.0.1', port }, () => resolve(server));
  });
}
