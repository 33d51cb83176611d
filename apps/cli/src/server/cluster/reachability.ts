/**
 * What a server's address shows before the server uses it. A machine is admitted only if the cluster can connect to it. Otherwise, its broker
 * would register through its own outgoing connections, and the backup would wait for a broker that nobody can call.
 */
import { lookup } from 'node:dns/promises';
import { once } from 'node:events';
import { connect, createServer, type Socket } from 'node:net';
import { setTimeout as delay } from 'node:timers/promises';
import { serverPortOffsets } from '@fleetmq/metadata';
import { authorityOf } from '@fleetmq/metadata/link';
import { DomainError } from '@fleetmq/shared';

const offsets = [serverPortOffsets.brokerInternal, serverPortOffsets.controller];
const connectMs = 4_000;
/** A leader calls each member ten times a second. */
const listenMs = 1_000;
/** The list of protocols in a TLS handshake that offers only HTTP/2. */
const onlyHttp2 = '\x00\x03\x02h2';

/** A name that does not resolve is reported when its listener starts. */
export async function isLoopback(host: string): Promise<boolean> {
  const found = await lookup(host).catch(() => undefined);
  return found !== undefined && /^(127\.|::1$)/.test(found.address);
}

/**
 * Throws INVALID_CONFIG if another node calls the controller's port, which for a cluster that does not exist yet can only be a server that knows
 * an earlier one at this address. It cannot be asked, because it has another CA.
 */
export async function requireUnclaimed(host: string, clientPort: number, signal: AbortSignal): Promise<void> {
  const sockets = new Set<Socket>();
  const called = Promise.withResolvers<string>();
  const server = createServer((socket) => {
    sockets.add(socket);
    socket.on('error', () => undefined);
    socket.once('data', (bytes: Buffer) => {
      // A health check or a port scan sends neither.
      if (bytes.includes('PRI * HTTP/2') || bytes.includes(onlyHttp2)) called.resolve(socket.remoteAddress ?? '');
    });
  });
  server.maxConnections = 64;
  const port = clientPort + serverPortOffsets.controller;
  // The controller reports an address that it cannot use, with advice.
  if (!(await once(server.listen(port, host), 'listening').then(Boolean, () => false))) return;
  const caller = await Promise.race([called.promise, delay(listenMs, undefined, { signal })]).finally(async () => {
    for (const socket of sockets) socket.destroy();
    await server[Symbol.asyncDispose]();
  });
  if (caller === undefined) return;
  const problem = `this data directory is empty, but a server at ${caller} calls ${authorityOf({ host, port })} as a member of its cluster`;
  const advice =
    'to replace a lost disk, run "fleetmq cluster remove-server" for this address at another server, and start with a new invitation ' +
    'in join-file. If most servers are lost, first start one that is left with --quorum.recover=true. To found a new cluster here, first stop the old servers';
  throw new DomainError('INVALID_CONFIG', `${problem}: ${advice}`);
}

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
