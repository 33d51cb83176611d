/**
 * Protects a listener that has neither logins nor TLS from DNS rebinding: a web page whose host name comes to resolve to the
 * listener's address is same-origin with it, so CORS does not apply, and only the Host header gives it away. That works for a
 * private address or a container's published port as well as for 127.0.0.1.
 *
 * It refuses only what such a page can send. Other clients may use any host name, and so may a page behind a proxy that
 * terminates TLS or adds `Via`. `X-Forwarded-For` proves nothing, because a script can set it (Fetch Standard, "forbidden
 * request-header").
 */
import type { IncomingHttpHeaders } from 'node:http';
import { isIP } from 'node:net';
import { DomainError } from '@fleetmq/shared';

/** Returns the error for a request that must be refused. */
export type HostGuard = (headers: IncomingHttpHeaders) => DomainError | undefined;

export interface HostGuardOptions {
  /** The address that the listener is bound to. */
  readonly listenHost: string;
  /** `security.allowed-hosts`. */
  readonly allowedHosts?: readonly string[] | undefined;
  /** Whether CORS lets this origin call the listener anyway. */
  readonly allowsOrigin?: ((origin: string) => boolean) | undefined;
}

/**
 * Names that nobody can register in the public DNS: those of one label, as Compose's and Kubernetes' services have, Kubernetes'
 * longer forms, and `.internal`, as in `host.docker.internal`.
 */
const privateName = /^[^.]+$|\.(svc|cluster\.local|internal)$/;

/** Returns undefined if every name is allowed. */
export function createHostGuard({
  listenHost,
  allowedHosts = [],
  allowsOrigin,
}: HostGuardOptions): HostGuard | undefined {
  if (allowedHosts.includes('*')) return undefined;
  // The local network may resolve a private name, and no service name leads to a listener on loopback.
  const isLoopback = /^(localhost|(::ffff:)?127(\.\d+){3}|\[?[0:]+:0*1\]?)$/i.test(listenHost);
  const allowed = new Set([listenHost, ...allowedHosts].map(hostNameOf));
  return (headers) => {
    if (!mayBeRebound(headers)) return undefined;
    const authority = String(headers[':authority'] ?? headers.host ?? '');
    const name = hostNameOf(authority);
    if (isIP(name) !== 0 || /(^|\.)localhost$/.test(name) || allowed.has(name)) return undefined;
    if (!isLoopback && privateName.test(name)) return undefined;
    if (allowsOrigin?.(headers.origin ?? `http://${authority}`) === true) return undefined;
    const refusal = `this listener has no logins, and refuses browsers that reach it as ${JSON.stringify(name.slice(0, 253))}`;
    const advice = 'use localhost or an IP address, or add that name to security.allowed-hosts';
    return new DomainError('UNAUTHORIZED', `${refusal} (DNS rebinding): ${advice}`);
  };
}

function mayBeRebound(headers: IncomingHttpHeaders): boolean {
  if (headers['via'] !== undefined) return false;
  // A page that was loaded over HTTPS is not same-origin with a plaintext listener.
  if (headers.origin !== undefined) return !headers.origin.startsWith('https:');
  // Browsers send this header only to HTTPS and to localhost.
  if (headers['sec-fetch-site'] !== undefined) return false;
  // A same-origin GET has no Origin. Some tools claim to be Mozilla, but they ask for no language.
  return headers['accept-language'] !== undefined && headers['user-agent']?.startsWith('Mozilla/') === true;
}

function hostNameOf(authority: string): string {
  return (URL.parse(`http://${authority}`)?.hostname ?? authority).replace(/^\[|[\].]$/g, '');
}
