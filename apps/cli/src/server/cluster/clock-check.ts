/**
 * A secured server issues its certificates by its own clock, so the others refuse them if that is ahead. That is as it should be, because
 * such a server would delete records early. The server only sees its connections close, so it asks for their time to find out why.
 */
import { createClient } from '@connectrpc/connect';
import { JoinService } from '@fleetmq/gen/controller/join';
import { authorityOf } from '@fleetmq/metadata/link';
import { createLaneTransport } from '@fleetmq/rpc';
import { connectionFaultOf, DomainError } from '@fleetmq/shared';
import { joinPortOf } from '../ports.ts';

interface Peer {
  readonly host: string;
  /** The port of its controller. */
  readonly port: number;
}

/** Certificates are backdated by this much. */
const aheadMaxMs = 3_600_000;
const callMs = 5_000;

/** Returns the error with which to stop, if most of the other servers would refuse this one's certificates. It never rejects. */
export async function clockError(
  peers: readonly Peer[],
  ca: string,
  signal: AbortSignal,
): Promise<DomainError | undefined> {
  const results = await Promise.all(peers.map((peer) => isAheadOf(peer, ca, signal)));
  if (2 * results.filter(Boolean).length <= peers.length) return undefined;
  const problem = `this machine's clock says ${new Date().toISOString()}, which is over an hour ahead of the other servers`;
  return new DomainError('INVALID_CONFIG', `${problem}: correct the clocks, and start the server again`, {
    retriable: true,
  });
}

async function isAheadOf({ host, port }: Peer, ca: string, signal: AbortSignal): Promise<boolean> {
  const baseUrl = `https://${authorityOf({ host, port: joinPortOf(port) })}`;
  try {
    await using transport = createLaneTransport({ baseUrl, tls: { ca } });
    const { timeMs } = await createClient(JoinService, transport).getTime({}, { timeoutMs: callMs, signal });
    return Date.now() - Number(timeMs) > aheadMaxMs;
  } catch (error) {
    // A clock that is a year ahead takes the other server's certificate for expired.
    return connectionFaultOf(error) === 'server-certificate-dates';
  }
}
