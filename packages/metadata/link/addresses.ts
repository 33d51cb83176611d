/** Parses controller addresses, `id@host:port` or `host:port`, in configuration and in leader hints. */

import { authorityOf } from '@fleetmq/metadata';
import { DomainError } from '@fleetmq/shared';

export { authorityOf };

export interface ControllerAddress {
  /** Undefined if the ID is unknown. */
  readonly controllerId: number | undefined;
  readonly host: string;
  readonly port: number;
}

const addressGrammar = /^(?:([1-9]\d{0,9})@)?(\[[0-9A-Fa-f:.]+\]|[A-Za-z0-9._-]+):(\d{1,5})$/;

/** Returns undefined if the text is not a valid address. */
export function parseAddress(text: string): ControllerAddress | undefined {
  const match = addressGrammar.exec(text.trim());
  if (match === null) return undefined;
  const port = Number(match[3]);
  const host = (match[2] as string).replace(/^\[|\]$/g, '');
  if (port < 1 || port > 65_535) return undefined;
  return { controllerId: match[1] === undefined ? undefined : Number(match[1]), host, port };
}

/** Parses a comma-separated list. Throws INVALID_CONFIG if it is empty or has a duplicate or invalid address. */
export function parseControllers(text: string): readonly ControllerAddress[] {
  const addresses = text.split(',').map((item) => {
    const address = parseAddress(item);
    if (address === undefined) {
      throw new DomainError(
        'INVALID_CONFIG',
        `invalid controller address "${item.trim()}": expected host:port or id@host:port`,
      );
    }
    return address;
  });
  const distinct = new Set(addresses.map(authorityOf));
  if (distinct.size < addresses.length) throw new DomainError('INVALID_CONFIG', `"${text}" names a controller twice`);
  return addresses;
}

/** Returns `first`, followed by the addresses of `second` whose host and port are not in `first`. */
export function joinAddresses(
  first: readonly ControllerAddress[],
  second: readonly ControllerAddress[],
): readonly ControllerAddress[] {
  const known = new Set(first.map(authorityOf));
  return [...first, ...second.filter((each) => !known.has(authorityOf(each)))];
}
