/**
 * Decides which address a call comes from: that of its connection, or the one that a trusted proxy reports in `X-Forwarded-For`.
 *
 * Each proxy appends the address of its own peer, and a client can write anything before that. So the header is read from the
 * right, and never past an entry that is not a trusted proxy.
 */
import { BlockList } from 'node:net';
import { canonicalHost } from '@fleetmq/security';
import type { Connection, Credentials } from './deps.ts';
import { hostOf } from './refusals.ts';

/** A longer chain of trusted proxies ends at this entry, which limits the work per call. */
const hopsMax = 16;

export class ClientHosts {
  readonly #proxies = new BlockList();
  readonly #isProxy = new WeakMap<Connection, boolean>();

  /** `trustedProxies` are valid IP addresses and CIDR ranges. */
  constructor(trustedProxies: readonly string[]) {
    for (const range of trustedProxies) {
      const [address = '', prefix] = range.split('/');
      if (prefix === undefined) this.#proxies.addAddress(address, familyOf(address));
      else this.#proxies.addSubnet(address, Number(prefix), familyOf(address));
    }
  }

  /** The client's IP address in the form that ACLs match. */
  hostOf({ connection, header }: Credentials): string {
    const peer = hostOf(connection);
    const forwarded = this.#isFromProxy(connection) ? header('x-forwarded-for') : undefined;
    if (forwarded === undefined) return peer;
    let client = peer;
    for (const entry of forwarded.split(',').slice(-hopsMax).reverse()) {
      const host = parseEntry(entry.trim());
      if (host === undefined) return peer;
      client = host;
      if (!this.#isTrusted(host)) break;
    }
    return client;
  }

  #isFromProxy(connection: Connection): boolean {
    const isProxy = this.#isProxy.get(connection) ?? this.#isTrusted(hostOf(connection));
    this.#isProxy.set(connection, isProxy);
    return isProxy;
  }

  #isTrusted(host: string): boolean {
    return this.#proxies.check(host, familyOf(host));
  }
}

/** Some proxies add the client's port, as in `192.0.2.1:4711` or `[2001:db8::1]:4711`. */
function parseEntry(entry: string): string | undefined {
  return canonicalHost(entry.replace(/^([\d.]+|\[.*\]):\d{1,5}$/, '$1'));
}

function familyOf(address: string): 'ipv4' | 'ipv6' {
  return address.includes(':') ? 'ipv6' : 'ipv4';
}
