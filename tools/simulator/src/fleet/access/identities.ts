/**
 * The identities of a secured run. There is no TLS, so a caller's address determines the certificate that a listener
 * sees. All clients of the ordinary workload share one principal. Guests have their own, and their own resources.
 */
import type { Grant } from '@fleetmq/metadata';
import type { PeerConnection } from '@fleetmq/rpc';
import type { NodeIdentity } from '@fleetmq/shared/node';
import { plainConnection } from '../../network/endpoint.ts';
import { wallStartMs } from '../../process.ts';
import {
  clientAddress,
  clientListener,
  clientNumberOf,
  gatewayAddress,
  internalListener,
  secondGatewayAddress,
} from '../world.ts';

export interface Guest {
  readonly name: string;
  /** Its client number. */
  readonly number: number;
  readonly principal: string;
  readonly host: string;
  /** Present for a guest that has no certificate, and uses scoped tokens that `creator` creates. */
  readonly tokens?: { readonly creator: Guest; readonly scope: readonly Grant[] };
}

export const workloadPrincipal = 'User:CN=workload';

/** Guests use the resources `PREFIXa` and `PREFIXb` of each type. */
export const prefixes = { topic: 'vault-', group: 'club-', transactional_id: 'desk-' } as const;
export const guestTopics: readonly string[] = [`${prefixes.topic}a`, `${prefixes.topic}b`];

/** Every permission that a guest can be granted. */
export const guestGrants: readonly Grant[] = [
  { operation: 'READ', resourceType: 'topic', resourceName: prefixes.topic, prefixed: true },
  { operation: 'WRITE', resourceType: 'topic', resourceName: prefixes.topic, prefixed: true },
  { operation: 'READ', resourceType: 'group', resourceName: prefixes.group, prefixed: true },
  { operation: 'WRITE', resourceType: 'transactional_id', resourceName: prefixes.transactional_id, prefixed: true },
];

/** The ACLs of ann and bob change, and eve is never allowed. */
export const ann: Guest = guestNamed('ann');
export const bob: Guest = guestNamed('bob');
export const eve: Guest = guestNamed('eve');
/** Acts as ann, but only on the first resource of each type. */
export const browser: Guest = {
  ...guestNamed('browser'),
  principal: ann.principal,
  tokens: { creator: ann, scope: guestGrants.map((grant) => ({ ...grant, resourceName: `${grant.resourceName}a` })) },
};
export const guests: readonly Guest[] = [ann, bob, eve, browser];

/** Far enough in the future that no clock jump reaches it. */
const certificateExpiresAtMs = wallStartMs + 365 * 86_400_000;

/** Returns the `connectionOf` of one run. Connections are reused, as real ones are, because the gate caches by them. */
export function simulatedConnections(): (from: number, to: number) => PeerConnection {
  const connections = new Map<number, PeerConnection>();
  return (from, to) => {
    const key = from * 1_000 + to;
    const connection = connections.get(key) ?? {
      ...plainConnection(from),
      address: `${hostOf(from)}:50000`,
      encrypted: true,
      ...certificateOf(from, to),
    };
    connections.set(key, connection);
    return connection;
  };
}

function certificateOf(from: number, to: number): Partial<PeerConnection> {
  const guest = guests.find(({ number }) => clientAddress + number === from);
  if (guest?.tokens !== undefined || from === clientAddress + clientNumberOf('pages')) return {};
  const node = guest === undefined ? nodeOf(from, to) : undefined;
  if (node !== undefined) return { node, certificateExpiresAtMs };
  return { commonName: (guest?.principal ?? workloadPrincipal).slice('User:CN='.length), certificateExpiresAtMs };
}

function nodeOf(from: number, to: number): NodeIdentity | undefined {
  if (from < clientListener) return { role: 'controller', id: from };
  if (from < gatewayAddress) return { role: 'broker', id: from - clientListener };
  if (from === gatewayAddress || from === secondGatewayAddress) return { role: 'gateway' };
  // Operators call internal listeners with a controller's certificate.
  const isInternal = to < clientListener || (to > internalListener && to < gatewayAddress);
  return isInternal ? { role: 'controller' } : undefined;
}

function guestNamed(name: 'ann' | 'bob' | 'eve' | 'browser'): Guest {
  const number = clientNumberOf(`guest: ${name}`);
  return { name, number, principal: `User:CN=${name}`, host: hostOf(clientAddress + number) };
}

function hostOf(address: number): string {
  return `10.0.${address >> 8}.${address & 0xff}`;
}
