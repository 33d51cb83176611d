/** The baseline's process: a `node:http2` server that writes one buffer to every open stream, and checks nothing. */
import { once } from 'node:events';
import { createSecureServer, type ServerHttp2Stream } from 'node:http2';
import type { AddressInfo } from 'node:net';
import { create, toBinary } from '@bufbuild/protobuf';
import { FetchResponseSchema } from '@fleetmq/gen/client/consumer';
import { serveParent } from './child.ts';
import { envelope, everyone, numberedValue, topic } from './feed.ts';

export type BareApi = {
  /** Returns the URL. */
  listen(tls: { cert: string; key: string }): Promise<string>;
  broadcast(bytes: number): Promise<void>;
};

const streams = new Set<ServerHttp2Stream>();
let sent = 0;

serveParent({
  async listen(tls) {
    const server = createSecureServer({ ...tls, noDelay: true }).on('stream', (stream) => {
      stream.on('error', () => undefined).on('close', () => streams.delete(stream));
      if (stream.destroyed) return;
      stream.resume().respond({ 'content-type': 'application/connect+proto' });
      stream.write(envelope(new Uint8Array()));
      streams.add(stream);
    });
    await once(server.listen(0, '127.0.0.1'), 'listening');
    return `https://127.0.0.1:${(server.address() as AddressInfo).port}`;
  },
  async broadcast(bytes) {
    const records = [{ key: Buffer.from(everyone), value: numberedValue(sent++, bytes) }];
    const partitions = [{ topicPartition: { topic }, batches: [{ records }] }];
    const message = envelope(toBinary(FetchResponseSchema, create(FetchResponseSchema, { partitions })));
    for (const stream of streams) stream.write(message);
  },
} satisfies BareApi);
