/**
 * A machine is admitted only if the cluster can connect to it. Otherwise, its broker would register through its own outgoing
 * connections, and the backup would wait for a broker that nobody can call.
 */
import { once } from 'node:events';
import { connect, createServer } from 'node:net';
import { serverPortOffsets } from '@fleetmq/metadata/internal';
import { authorityOf } from '@fleetmq/metadata/link';
import { DomainError } from '@fleetmq/shared';

const offsets = [serverPortOffsets.brokerInternal, serverPortOffsets.controller];
const connectMs = 4_000;

/** Accepts connections at the joiner's internal ports until its services need them. It throws if the machine lacks this address. */
export async function holdPorts(host: string, clientPort: number): Promise<AsyncDisposable> {
  await using opened = new AsyncDisposableStack();
  for (const offset of offsets) {
    const server = createServer((socket) => socket.destroy());
    await once(server.listen(clientPort + offset, host), 'listening');
    opened.use(server);
  }
  return opened.move();
}

/** Call this only for the holder of a valid invitation, because it connects to an address that the caller has chosen. */
export async function checkReachable(host: string, clientPort: number): Promise<void> {
  for (const offset of offsets) {
    const address = { host, port: clientPort + offset };
    const socket = connect(address);
    try {
      await once(socket, 'connect', { signal: AbortSignal.timeout(connectMs) });
    } catch (cause) {
      const { code } = cause as NodeJS.ErrnoException;
      const problem = `the cluster cannot connect to ${authorityOf(address)} (${code === 'ABORT_ERR' ? 'no response' : code})`;
      const advice =
        'open that port in the firewall, and check that cluster.address means this machine on every server';
      throw new DomainError('NOT_AVAILABLE', `${problem}: ${advice}`, { cause });
    } finally {
      socket.destroy();
    }
  }
}
