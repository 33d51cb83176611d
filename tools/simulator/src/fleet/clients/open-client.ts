/** Opens production clients, each at its own address. */
import type { Client } from '@fleetmq/client';
import { type CoordinatorCalls, createSimClient, createSimCoordinatorCalls } from '@fleetmq/client/sim';
import type { LaneTransport } from '@fleetmq/rpc';
import { nodeChecksum } from '@fleetmq/shared/node';
import { SimProcess } from '../../process.ts';
import { transportsOf } from '../transports.ts';
import { clientAddress, clientListener, type FleetWorld, gatewayUrl, urlOf } from '../world.ts';

/** By default, the client runs in its own process and is identified only by its address. */
export function openClient(
  world: FleetWorld,
  number: number,
  viaGateway: boolean,
  process: SimProcess = new SimProcess({ name: `client-${number}`, time: world.scheduler.time }),
  token?: string,
): Client {
  const auth = token === undefined ? {} : { auth: { token }, allowPlaintextAuth: true };
  const options = { clientId: `client-${number}`, timeoutMs: 10_000, ...auth };
  return createSimClient(options, { ...partsOf(world, number, viaGateway, process), checksum: nodeChecksum });
}

export function openClientOfGateways(world: FleetWorld, number: number, gateways: readonly number[]): Client {
  const process = new SimProcess({ name: `client-${number}`, time: world.scheduler.time });
  const entrance = { kind: 'gateway', urls: gateways.map(urlOf) } as const;
  const parts = { ...partsOf(world, number, true, process), entrance, checksum: nodeChecksum };
  return createSimClient({ clientId: `client-${number}` }, parts);
}

/** The client bootstraps only from this broker. */
export function openClientOfBroker(world: FleetWorld, number: number, broker: number): Client {
  const process = new SimProcess({ name: `client-${number}`, time: world.scheduler.time });
  const parts = { ...partsOf(world, number, { broker }, process), checksum: nodeChecksum };
  return createSimClient({ clientId: `client-${number}`, timeoutMs: 10_000 }, parts);
}

/** Opens an end user's client, which has one stream for all its feeds. */
export function openPage(world: FleetWorld, number: number, gateway: number, token: string): Client {
  const process = new SimProcess({ name: `client-${number}`, time: world.scheduler.time });
  const entrance = { kind: 'gateway', urls: [urlOf(gateway)] } as const;
  const parts = { ...partsOf(world, number, true, process), entrance, checksum: nodeChecksum, sharesStream: true };
  const options = { clientId: `client-${number}`, timeoutMs: 5_000, auth: { token }, allowPlaintextAuth: true };
  return createSimClient(options, parts);
}

/** `onLane` receives each of the client's transports before its first call. */
export function openObservedClient(
  world: FleetWorld,
  number: number,
  viaGateway: boolean,
  process: SimProcess,
  onLane: (lane: LaneTransport) => void,
): Client {
  const transportAt = transportsOf(world, process, clientAddress + number, onLane);
  const parts = { ...partsOf(world, number, viaGateway, process), transportAt, checksum: nodeChecksum };
  return createSimClient({ clientId: `client-${number}` }, parts);
}

/** True connects through the gateway, false bootstraps from any broker, and `broker` bootstraps from that one. */
type Entrance = boolean | { readonly broker: number };

/** Calls to the coordinator of one group. */
export function openCoordinatorCalls(
  world: FleetWorld,
  number: number,
  entrance: Entrance,
  process: SimProcess,
): CoordinatorCalls {
  return createSimCoordinatorCalls(`client-${number}`, partsOf(world, number, entrance, process));
}

function partsOf(world: FleetWorld, number: number, entrance: Entrance, process: SimProcess) {
  const all = Array.from({ length: world.seed.brokers }, (_, index) => index + 1);
  const brokers = typeof entrance === 'object' ? [entrance.broker] : all;
  const urls = brokers.map((id) => urlOf(clientListener + id));
  const { clock, timers } = process;
  const { next } = world.random(`client ${number}`);
  // Each incarnation of a client gets different IDs.
  const { bytes } = world.random(`ids of client ${number} since ${world.scheduler.time.nowMs}`);
  return {
    entrance:
      entrance === true ? ({ kind: 'gateway', urls: [gatewayUrl] } as const) : ({ kind: 'brokers', urls } as const),
    transportAt: transportsOf(world, process, clientAddress + number),
    ports: { clock, timers, random: { next, bytes } },
  };
}
