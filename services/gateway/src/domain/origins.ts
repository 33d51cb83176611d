/**
 * The origins that may call the gateway from a browser (CORS). Origins match exactly, except that the port can be a
 * wildcard (`http://localhost:*`). Wildcard hosts and the `null` origin of sandboxed pages and local files are never
 * allowed. Credentialed requests are not supported, because web apps send tokens rather than cookies.
 */
import { DomainError } from '@fleetmq/shared';

/** Origins on the local machine, which a gateway allows by default. */
export const loopbackOrigins: readonly string[] = [
  'http://localhost:*',
  'http://127.0.0.1:*',
  'http://[::1]:*',
  'https://localhost:*',
  'https://127.0.0.1:*',
];

const grammar = /^https?:\/\/(\[[0-9a-f:]+\]|[a-z0-9.-]+)(:(\d{1,5}|\*))?$/;

/** Returns a predicate for the `Origin` header. Throws INVALID_CONFIG if an entry is not a valid origin. */
export function originMatcher(allowed: readonly string[]): (origin: string) => boolean {
  const exact = new Set<string>();
  const anyPort = new Set<string>();
  for (const entry of allowed) {
    if (!grammar.test(entry)) {
      throw new DomainError(
        'INVALID_CONFIG',
        `invalid origin "${entry}": expected http(s)://host, optionally with a port or :* for any port`,
      );
    }
    if (entry.endsWith(':*')) anyPort.add(entry.slice(0, -2));
    else exact.add(entry);
  }
  return (origin) => exact.has(origin) || (grammar.test(origin) && anyPort.has(origin.replace(/:\d+$/, '')));
}
