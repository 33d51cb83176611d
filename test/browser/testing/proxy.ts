/** An HTTP/1.1 proxy in front of an open gateway, on a free loopback port. */
import { once } from 'node:events';
import { createServer, type IncomingHttpHeaders, request } from 'node:http';
import type { AddressInfo } from 'node:net';
import { buffer } from 'node:stream/consumers';

/** With `buffers`, it forwards nothing of a response until that has ended. */
export async function startProxy(target: string, { buffers = false } = {}) {
  const requests: IncomingHttpHeaders[] = [];
  let isDown = false;
  const server = createServer((incoming, outgoing) => {
    const { method, url, headers } = incoming;
    const fail = () => outgoing.destroy();
    if (isDown) return fail();
    requests.push(headers);
    const upstream = request(target + url, { method, headers }, (response) => {
      const begin = () => outgoing.writeHead(response.statusCode, response.headers);
      if (buffers) buffer(response).then((body) => begin().end(body), fail);
      else response.on('error', fail).pipe(begin());
    });
    outgoing.on('close', () => upstream.destroy());
    return incoming.pipe(upstream.on('error', fail));
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  return {
    url: `http://127.0.0.1:${(server.address() as AddressInfo).port}`,
    /** The headers of each request that it has forwarded. */
    requests,
    /** Cuts the connections, and also every new one until `action` has finished. */
    async cutDuring(action: () => Promise<unknown>) {
      isDown = true;
      server.closeAllConnections();
      await action();
      isDown = false;
    },
    [Symbol.dispose]: () => server.close().closeAllConnections(),
  };
}
