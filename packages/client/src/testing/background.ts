/**
 * Helpers for tests of background compression: an LZ4 codec whose jobs stay pending until the test finishes or fails
 * them, and a client that uses it.
 */
import { createConnectTransport } from '@connectrpc/connect-web';
import { type BackgroundCodec, type Codec, codecsOf } from '@fleetmq/record';
import { lz4 } from '@fleetmq/record/codecs/node';
import { nodeChecksum } from '@fleetmq/shared/node';
import { waitFor } from '@fleetmq/shared/testing/wait';
import { Client } from '../client.ts';
import { createChannelPool } from '../rpc/channel.ts';
import { createConnectChannel } from '../rpc/connect-channel.ts';
import { ambientPorts, type ClientPorts } from '../rpc/ports.ts';
import { allParts } from './all-parts.ts';

export interface Job {
  readonly bytes: number;
  /** Runs the work now, and resolves the job. */
  finish(): void;
  fail(error: unknown): void;
}

/** By default, this codec runs every job in the background, however small the input. */
export class HeldCodec {
  /** The jobs in the order in which they started. */
  readonly jobs: Job[] = [];
  readonly codec: Codec;

  constructor(onJob: (job: Job) => void = () => undefined, from = 0) {
    const background: BackgroundCodec = {
      compressFrom: from,
      compress: (bytes) => this.#hold(bytes, onJob, () => lz4.compress(bytes)),
      decompressFrom: from,
      decompress: (bytes, most) => this.#hold(bytes, onJob, () => lz4.decompress(bytes, most)),
    };
    this.codec = { ...lz4, background };
  }

  /** Resolves when `count` jobs have started. */
  async begun(count: number): Promise<void> {
    await waitFor(`${count} codec jobs have begun`, () => this.jobs.length >= count);
  }

  #hold(bytes: Uint8Array, onJob: (job: Job) => void, work: () => Uint8Array): Promise<Uint8Array> {
    return new Promise((resolve, reject) => {
      // The work is deferred until `finish`, so the client must leave the input unchanged until then.
      const job: Job = { bytes: bytes.length, finish: () => resolve(work()), fail: reject };
      this.jobs.push(job);
      onJob(job);
    });
  }
}

/** Yields for one turn of the event loop. */
export function turn(): Promise<void> {
  return new Promise((resolve) => setImmediate(resolve));
}

/** A client with this codec and no other. */
export function clientWith(codec: Codec, url: string, ports: ClientPorts = ambientPorts): Client {
  const pool = createChannelPool((baseUrl) =>
    createConnectChannel(baseUrl, createConnectTransport({ baseUrl, useBinaryFormat: true })),
  );
  const entrance = { kind: 'gateway', urls: [url] } as const;
  return new Client(
    {},
    { entrance, pool, codecs: codecsOf(codec), checksum: nodeChecksum, later: setImmediate, ports, parts: allParts },
  );
}
