/** Decides the ports of the server's listeners, and refuses settings under which two of them would collide. */

import { lookup } from 'node:dns/promises';
import { isIPv4 } from 'node:net';
import { serverPortOffsets as offsets } from '@fleetmq/metadata';
import { DomainError } from '@fleetmq/shared';
import { type FleetPorts, freePorts } from '@fleetmq/shared/runtime/fleet';
import type { ServerConfig } from './config.ts';

interface Listener {
  readonly name: string;
  readonly host: string;
  readonly port: number;
  /** How the port follows from the settings. */
  readonly origin: string;
}

const loopback = '127.0.0.1';

export function controllerPortOf(clientPort: number): number {
  return clientPort + offsets.controller;
}

export function joinPortOf(controllerPort: number): number {
  return controllerPort - offsets.controller + offsets.join;
}

/** Every port keeps its default distance from the gateway's, so one setting moves them all. Port 0 picks unused ones. */
export async function portsOf({ listen }: ServerConfig, clusterAddress?: string): Promise<FleetPorts> {
  const base = listen.client.port;
  if (base === 0 && listen.ops.port === undefined) return await freePorts({ controllers: 1, brokers: 1 });
  const ops = listen.ops.port ?? base + 9;
  if (base === 0 || ops === 0) {
    throw new DomainError(
      'INVALID_CONFIG',
      'to pick unused ports, set listen.client.port to 0 and omit listen.ops.port',
    );
  }
  const last = Math.max(base + 21, ops + 20);
  if (last > 65_535) {
    throw new DomainError(
      'INVALID_CONFIG',
      `the server would need port ${last}: lower listen.client.port or listen.ops.port`,
    );
  }

  const host = clusterAddress ?? loopback;
  const listeners: Listener[] = [];
  const assign = (name: string, host: string, port: number, from: 'client' | 'ops' | 'kafka'): number => {
    const setting = listen[from].port === undefined ? 'client' : from;
    const distance = port - (listen[from].port ?? base);
    listeners.push({ name, host, port, origin: `listen.${setting}.port${distance === 0 ? '' : ` + ${distance}`}` });
    return port;
  };
  const gateway = {
    client: assign("the gateway's client listener", listen.client.host, base, 'client'),
    ops: assign("the gateway's ops listener", listen.ops.host, ops, 'ops'),
  };
  const broker = {
    client: assign("the broker's client listener", host, base + offsets.brokerClient, 'client'),
    internal: assign("the broker's internal listener", host, base + offsets.brokerInternal, 'client'),
    ops: assign("the broker's ops listener", listen.ops.host, ops + 10, 'ops'),
  };
  const controller = {
    internal: assign("the controller's internal listener", host, controllerPortOf(base), 'client'),
    ops: assign("the controller's ops listener", listen.ops.host, ops + 20, 'ops'),
  };
  if (clusterAddress !== undefined) assign('the join listener', host, joinPortOf(controller.internal), 'client');
  if (listen.kafka.port !== undefined) assign('the Kafka listener', listen.kafka.host, listen.kafka.port, 'kafka');
  await checkCollisions(listeners);
  return { gateway, brokers: [broker], controllers: [controller] };
}

async function checkCollisions(listeners: readonly Listener[]): Promise<void> {
  for (const [index, one] of listeners.entries()) {
    for (const other of listeners.slice(index + 1)) {
      if (one.port !== other.port || !(await overlap(one.host, other.host))) continue;
      const both = `${one.name} (${one.origin}) and ${other.name} (${other.origin})`;
      throw new DomainError('INVALID_CONFIG', `${both} would both use port ${one.port}: change one of these settings`);
    }
  }
}

async function overlap(oneHost: string, otherHost: string): Promise<boolean> {
  const one = await addressOf(oneHost);
  const other = await addressOf(otherHost);
  return one === other || covers(one, other) || covers(other, one);
}

/** A name that does not resolve is reported when its listener starts. */
async function addressOf(host: string): Promise<string> {
  const found = await lookup(host).catch(() => undefined);
  return found?.address ?? host;
}

/** Other systems let a wildcard listener share its port with one on a specific address. */
function covers(wildcard: string, address: string): boolean {
  return process.platform === 'linux' && (wildcard === '::' || (wildcard === '0.0.0.0' && isIPv4(address)));
}
