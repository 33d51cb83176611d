/** A TCP load balancer, as operators put in front of several gateways. */
import { once } from 'node:events';
import { type AddressInfo, connect, createServer, type Socket } from 'node:net';
import { pipeline } from 'node:stream';

/** Forwards each connection to the first of the local `ports` that accepts it. Ports may be added later. */
export async function startBalancer(ports: readonly number[]) {
  const clients = new Set<Socket>();
  const server = createServer({ noDelay: true }, async (client: Socket) => {
    client.on('error', () => undefined).on('close', () => clients.delete(client));
    clients.add(client);
    for (const port of ports) {
      const upstream = connect({ host: '127.0.0.1', port, noDelay: true });
      const isConnected = await once(upstream, 'connect').catch(() => false);
      if (isConnected) return pipeline(client, upstream, client, () => upstream.destroy());
    }
    return client.destroy();
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  return {
    port: (server.address() as AddressInfo).port,
    /** Drops what the current clients send, without closing their connections, like a NAT that has forgotten them. */
    forget() {
      for (const client of clients) client.unpipe().resume();
    },
    [Symbol.dispose]: () => void server.close(),
  };
}
