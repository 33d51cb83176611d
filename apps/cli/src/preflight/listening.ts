/** Finds the nodes that may be running, for when no controller can say. */
import { once } from 'node:events';
import { connect } from 'node:net';

interface Address {
  readonly host: string;
  readonly port: number;
}

/** Any other failure, such as a timeout, may come from a firewall in front of a running node. */
const codesOfStoppedNode: ReadonlySet<unknown> = new Set(['ENOTFOUND', 'ECONNREFUSED', 'EHOSTUNREACH']);
const connectTimeoutMs = 5_000;

export async function mayBeListening({ host, port }: Address, interrupted: AbortSignal): Promise<boolean> {
  const socket = connect({ host, port });
  try {
    await once(socket, 'connect', { signal: AbortSignal.any([interrupted, AbortSignal.timeout(connectTimeoutMs)]) });
    return true;
  } catch (error) {
    return !codesOfStoppedNode.has((error as NodeJS.ErrnoException).code);
  } finally {
    socket.destroy();
  }
}
