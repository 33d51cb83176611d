/** A `fetch` over HTTP/2, which browsers use with https:// and Node's own does not. */
import { connect } from 'node:http2';
import { Readable } from 'node:stream';

export function fetchOverHttp2(origin: string, stack: AsyncDisposableStack) {
  const session = connect(origin).on('error', () => undefined);
  stack.defer(() => session.destroy());
  return (url, { method, headers, body, signal }) =>
    new Promise<Response>((resolve, reject) => {
      const head = { ':method': method, ':path': new URL(url).pathname, 'content-length': Buffer.byteLength(body) };
      const stream = session.request({ ...head, ...headers }, { signal }).on('error', reject);
      stream.on('response', ({ ':status': status, 'content-type': type }) =>
        resolve(new Response(Readable.toWeb(stream), { status, headers: { 'content-type': type } })),
      );
      stream.end(body);
    });
}
