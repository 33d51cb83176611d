/** The baseline's process: a `node:http2` server that writes one buffer to every open stream, and checks nothing. */
import { once } from 'node:events';
import { createSecureServer, type ServerHttp2Stream } from 'node:http2';
import type { AddressInfo } from 'node:net';
import { serveParent } from './child.ts';
import { envelope, everyone, numberedValue, watchType } from './feed.ts';

export type BareApi = {
  /** Returns the URL. */
  listen(tls: { cert: string; key: string }): Promise<string>;
  broadcast(bytes: number): Promise<void>;
};

const streams = new Set<ServerHttp2Stream>();
let sent = 0;

function responseWith(messages: readonly object[]): Buffer {
  return envelope(Buffer.from(JSON.stringify({ updates: [{ cursor: '', messages }] })));
}

serveParent({
  async listen(tls) {
    const server = createSecureServer({ ...tls, noDelay: true }).on('stream', (stream) => {
      stream.on('error', () => undefined).on('close', () => streams.delete(stream));
      if (stream.destroyed) return;
      stream.resume().respond({ 'content-type': watchType });
      stream.write(responseWith([]));
      streams.add(stream);
    });
    await once(server.listen(0, '127.0.0.1'), 'listening');
    return `https://127.0.0.1:${(server.address() as AddressInfo).port}`;
  },
  async broadcast(bytes) {
    const text = Buffer.from(numberedValue(sent++, bytes)).toString();
    const message = responseWith([{ key: everyone, text }]);
    for (const stream of streams) stream.write(message);
  },
} satisfies BareApi);
