/**
 * Parses the addresses given to `connect` into base URLs. Every part of an address is used or refused: a gateway's path
 * becomes a prefix of every call, because a proxy may route by it.
 */
import { ConnectionError, DomainError } from '@fleetmq/shared';
import { show } from '../options/check-options.ts';
import type { Entrance } from './metadata.ts';

/** One address, a comma-separated string of them, or a list. */
export type Addresses = string | URL | readonly (string | URL)[];

type Option = 'url' | 'brokers';

/** Throws INVALID_CONFIG unless there is at least one address and all are valid. `usesTls` makes them all `https`. */
export function parseAddresses(option: Option, addresses: Addresses | undefined, usesTls = false): Entrance {
  const entries: readonly unknown[] = Array.isArray(addresses) ? addresses : [addresses];
  const urls = entries.flatMap((entry) => split(option, entry)).map((address) => toBaseUrl(option, address, usesTls));
  if (urls.length === 0) throw new DomainError('INVALID_CONFIG', `${option} is empty, expected at least one address`);
  return { kind: option === 'url' ? 'gateway' : 'brokers', urls };
}

function split(option: Option, entry: unknown): string[] {
  const text = typeof entry === 'string' ? entry : (entry as URL | undefined)?.href;
  if (typeof text !== 'string') {
    throw new DomainError('INVALID_CONFIG', `${option} is ${show(entry)}, expected an address such as localhost:7600`);
  }
  // The message leaves out the address, which would put the password in logs.
  if (/(?:^|,|\/\/)[^/]*@/.test(text)) {
    throw new DomainError('INVALID_CONFIG', `${option} contains credentials, which belong in the auth option`);
  }
  return text
    .split(',')
    .map((address) => address.trim())
    .filter((address) => address !== '');
}

function toBaseUrl(option: Option, address: string, usesTls: boolean): string {
  // A query may hold a token, so it is left out of messages too.
  const shown = show(address.replace(/([?#]).+/s, '$1...'));
  const invalid = (reason: string): DomainError =>
    new DomainError('INVALID_CONFIG', `invalid address ${shown} in ${option}: ${reason}`);
  const hasScheme = address.includes('://');
  const text = hasScheme ? address : `${usesTls ? 'https' : 'http'}://${address}`;
  // Without a scheme or a port, a word is more likely a relative path or a typo than a gateway on port 80.
  const isBare = !hasScheme && option === 'url' && !/^[^/]+:\d+(?:[/?#]|$)/.test(address);
  if (isBare || !/^https?:\/\/[^\s/]\S*$/i.test(text) || !isUrl(text)) {
    throw invalid('expected host:port, http://host:port or https://host');
  }
  const url = new URL(text);
  if (usesTls && url.protocol === 'http:') {
    const { code, message } = invalid('the tls option needs https://');
    throw new ConnectionError(code, 'tls-options-unused', message);
  }
  if (url.search !== '') throw invalid('a query is not supported');
  if (url.hash !== '') throw invalid('a fragment is not supported');
  const prefix = url.pathname.replace(/\/+$/, '');
  if (prefix !== '' && option === 'brokers') {
    throw invalid('a path is not supported, because brokers are reached at the addresses that they advertise');
  }
  return url.origin + prefix;
}

/** Older browsers lack a built-in for this. */
function isUrl(text: string): boolean {
  try {
    return Boolean(new URL(text));
  } catch {
    return false;
  }
}
