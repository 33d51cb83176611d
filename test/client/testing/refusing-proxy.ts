/** An HTTP/1.1 and HTTP/2 proxy in front of a secured cluster, which can respond in place of the gateway. */
import { once } from 'node:events';
import * as http2 from 'node:http2';

/** Forwards every call for whose method `respond` returns nothing. */
export async function startProxy(fleet) {
  const certificate = await fleet.security.issue({ node: { role: 'gateway' }, hosts: ['127.0.0.1'] });
  const gateway = http2.connect(fleet.url, { ca: fleet.security.ca });
  const sockets = new Set();
  const server = http2.createSecureServer({ ...certificate, allowHTTP1: true }, (request, response) => {
    const method = request.url.split('/').at(-1);
    const own = proxy.respond(method);
    if (own !== undefined) {
      proxy.refused.push(method);
      request.resume();
      response.writeHead(own.status, own.headers).end(own.body);
      return;
    }
    const { connection: _, host: __, ...headers } = request.headers;
    const call = gateway.request({ ...headers, ':method': 'POST', ':path': request.url });
    proxy.open.set(call, method);
    call.on('response', ({ ':status': status, ...rest }) => {
      const fields = Object.fromEntries(Object.entries(rest));
      // Node does not end a response with its headers, so gRPC clients look for the status in its trailers.
      if ('grpc-status' in fields) response.addTrailers(fields);
      call.pipe(response.writeHead(status, fields));
    });
    call.on('trailers', (trailers) => response.addTrailers(trailers));
    request.pipe(call.on('error', () => response.destroy()));
    response.on('close', () => {
      proxy.open.delete(call);
      call.destroy();
    });
  });
  server.on('connection', (socket) => sockets.add(socket));
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const proxy = {
    url: `https://127.0.0.1:${server.address().port}`,
    respond: (_method) => undefined,
    refused: [],
    open: new Map(),
    streams: () => [...proxy.open.values()].filter((method) => /Subscribe|OpenFeeds/.test(method)).join(),
    cut() {
      for (const socket of sockets) socket.destroy();
    },
    [Symbol.dispose]() {
      server.close();
      proxy.cut();
      gateway.destroy();
    },
  };
  return proxy;
}
