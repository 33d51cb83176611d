/** Parses `quorum.peers`, the comma-separated "id@host:port" list of the initial voters. */
import { DomainError } from '@fleetmq/shared';

export interface PeerAddress {
  readonly controllerId: number;
  readonly host: string;
  readonly port: number;
}

const grammar = /^([1-9]\d{0,9})@(\[[0-9A-Fa-f:.]+\]|[A-Za-z0-9._-]+):(\d{1,5})$/;

/**
 * Returns the peers, sorted by ID. Throws INVALID_CONFIG if an entry is not a valid address, if an ID or address
 * appears twice, or if `ownId` is missing from the initial voters (`join` is false). Only a node's own entry may have
 * port 0, which stands for the port that the listener is given.
 */
export function parsePeers(text: string, ownId: number, join: boolean): ReadonlyMap<number, PeerAddress> {
  const peers = new Map<number, PeerAddress>();
  for (const item of text.split(',')) {
    const match = grammar.exec(item.trim());
    const controllerId = Number(match?.[1]);
    const port = Number(match?.[3]);
    const lowest = controllerId === ownId ? 0 : 1;
    if (match === null || controllerId > 2 ** 31 - 1 || port < lowest || port > 65_535) {
      throw new DomainError(
        'INVALID_CONFIG',
        `quorum.peers: invalid controller "${item.trim()}": expected id@host:port`,
      );
    }
    if (peers.has(controllerId))
      throw new DomainError('INVALID_CONFIG', `quorum.peers lists controller ${controllerId} twice`);
    const host = (match[2] as string).replace(/^\[|\]$/g, '');
    const lodger = [...peers.values()].find((each) => each.host === host && each.port === port);
    if (lodger !== undefined) {
      const text = `quorum.peers has controllers ${lodger.controllerId} and ${controllerId} at the same address, ${host}:${port}`;
      throw new DomainError('INVALID_CONFIG', text);
    }
    peers.set(controllerId, { controllerId, host, port });
  }
  if (!peers.has(ownId) && !join)
    throw new DomainError('INVALID_CONFIG', `quorum.peers "${text}" does not include this controller (ID ${ownId})`);
  return new Map([...peers].sort(([left], [right]) => left - right));
}
