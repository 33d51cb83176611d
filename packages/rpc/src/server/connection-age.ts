/**
 * Decides when a connection has reached its maximum age, so that its client reconnects and may reach a new server.
 *
 * The age must never fail a call. It ends only the subscriptions whose contract makes their callers resume them. Every other call runs to its own end.
 * Source: https://github.com/grpc/proposal/blob/master/A9-server-side-conn-mgt.md
 */
import type { DescMethod } from '@bufbuild/protobuf';
import { DomainError } from '@fleetmq/shared';
import { methodPath } from '../call/routes.ts';
import { type PeerConnection, whenClosed } from './connection.ts';

/** Connections that were opened together must not all reconnect together. */
const jitterShare = 0.1;

const resumedPaths: ReadonlySet<string> = new Set([
  '/fleetmq.v1.MessageService/Watch',
  '/rustmq.client.ConsumerService/Subscribe',
  '/rustmq.client.FeedService/OpenFeeds',
  '/rustmq.client.KeyService/SubscribeKeys',
]);

const agedSignals = new WeakMap<PeerConnection, AbortSignal>();

/** `random` is from 0 to 1. */
export function lifetimeMs(maxAgeMs: number, random: number): number {
  return maxAgeMs * (1 + jitterShare * (2 * random - 1));
}

/** `onAged` runs before the subscriptions end, so that the client can know not to resume them on this connection. */
export function limitAge(connection: PeerConnection, maxAgeMs: number, onAged?: () => void): void {
  const aged = new AbortController();
  agedSignals.set(connection, aged.signal);
  const reachAge = (): void => {
    onAged?.();
    aged.abort(new DomainError('SHUTTING_DOWN', 'the connection has reached its maximum age'));
  };
  const timer = setTimeout(reachAge, lifetimeMs(maxAgeMs, Math.random()));
  whenClosed(connection, () => clearTimeout(timer));
}

export function isAged(connection: PeerConnection): boolean {
  return agedSignals.get(connection)?.aborted === true;
}

/** Returns the signal that asks a call to end cleanly. `closing` is the server's own. */
export function drainingOf(method: DescMethod, connection: PeerConnection, closing: AbortSignal): AbortSignal {
  const aged = method.methodKind === 'server_streaming' ? agedSignals.get(connection) : undefined;
  if (aged === undefined || !resumedPaths.has(methodPath(method))) return closing;
  return AbortSignal.any([closing, aged]);
}
