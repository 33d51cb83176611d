/**
 * One visitor: a token, a TLS connection and a Watch in JSON, as the page's client has them. Ten thousand real clients would not fit
 * beside the server, so this has only their requests and heartbeat timeout.
 */

import assert from 'node:assert/strict';
import { once } from 'node:events';
import * as http2 from 'node:http2';
import * as net from 'node:net';
import { setTimeout as sleep } from 'node:timers/promises';
import * as tls from 'node:tls';
import { backoffMs, Semaphore } from '@fleetmq/shared';
import { nodeRandom } from '@fleetmq/shared/node';
import { envelope, envelopeBytes, everyone, type Feed, topic, watchType } from './feed.ts';

/** What the visitors of one server share. */
export interface Site {
  readonly url: string;
  readonly feed: Feed;
  readonly hasHeartbeats: boolean;
  readonly secureContext: tls.SecureContext;
  readonly counts: Record<'online' | 'records' | 'interruptions', number>;
}

interface Update {
  readonly cursor: string;
  readonly messages: readonly { readonly key: string; readonly text: string }[];
  readonly error?: { readonly message: string; readonly retriable: boolean };
}

/** As in the page's client. */
const timeoutMs = 35_000;
const backoff = { baseMs: 200, maxMs: 5_000 };
/** Unless a small piece arrives within a second, a page probes for a buffering proxy. */
const probe = { afterMs: 1_000, smallBytes: 512, request: { wait: '1.500s' } };
/** Chromium's flow-control windows. */
const windowBytes = { stream: 6 * 2 ** 20, connection: 15 * 2 ** 20 };
/** With more at once, this process would miss the server's handshake timeout. */
const handshakes = new Semaphore(500);
const utf8 = new TextDecoder();
const ignore = (): void => undefined;

export class Visitor {
  readonly #site: Site;
  readonly #name: string;
  readonly #token: string;
  /** The number of the next record of each key that it may get. */
  readonly #expected: Map<string, number>;
  #cursor = '';

  constructor(site: Site, name: string, token: string) {
    this.#site = site;
    this.#name = name;
    this.#token = token;
    this.#expected = new Map([name, everyone].map((key) => [key, 0]));
  }

  /** A foreign, repeated or skipped record ends the process. */
  async follow(): Promise<never> {
    let session: http2.ClientHttp2Session | undefined;
    for (let attempt = 1; ; attempt++) {
      if (session?.closed !== false || session.destroyed) session = await handshakes.run(() => this.#connect());
      if (session !== undefined && (await this.#subscribe(session))) attempt = 1;
      await sleep(backoffMs(attempt, backoff, nodeRandom));
    }
  }

  /** An attempt that is refused costs no TLS state. */
  async #connect(): Promise<http2.ClientHttp2Session | undefined> {
    const { url, secureContext } = this.#site;
    const { hostname: host, port } = new URL(url);
    const socket = net.connect({ host, port: Number(port), noDelay: true, timeout: timeoutMs });
    socket.once('timeout', () => socket.destroy(new Error('timed out')));
    if (!(await once(socket, 'connect').catch(ignore))) return undefined;
    socket.setTimeout(0);
    const createConnection = () => tls.connect({ socket, host, secureContext, ALPNProtocols: ['h2'] });
    const session = http2.connect(url, { createConnection, settings: { initialWindowSize: windowBytes.stream } });
    await new Promise((resolve) => session.on('error', ignore).once('remoteSettings', resolve).once('close', resolve));
    if (session.closed || session.destroyed) return undefined;
    session.setLocalWindowSize(windowBytes.connection);
    return session;
  }

  /** Resolves when the stream ends, with whether it had a response. */
  async #subscribe(session: http2.ClientHttp2Session): Promise<boolean> {
    const { counts, hasHeartbeats } = this.#site;
    const stream = this.#call(session, this.#request());
    const doubt = setTimeout(() => this.#probe(session), probe.afterMs);
    stream.once('data', ({ length }) => length < probe.smallBytes && clearTimeout(doubt));
    const abort = (): void => stream.close(http2.constants.NGHTTP2_CANCEL);
    const watchdog = setTimeout(abort, timeoutMs);
    let isOnline = false;
    const read = messageReader((message) => {
      const { updates } = JSON.parse(utf8.decode(message));
      if (!isOnline && updates.length > 0) counts.online++;
      isOnline ||= updates.length > 0;
      if (hasHeartbeats) watchdog.refresh();
      else clearTimeout(watchdog);
      for (const update of updates) this.#receive(update);
    });
    await new Promise((resolve) => stream.on('data', read).on('close', resolve));
    clearTimeout(doubt);
    clearTimeout(watchdog);
    counts.online -= Number(isOnline);
    counts.interruptions += Number(isOnline);
    return isOnline;
  }

  #probe(session: http2.ClientHttp2Session): void {
    if (session.closed || session.destroyed || !this.#site.hasHeartbeats) return;
    const stream = this.#call(session, probe.request);
    stream.once('data', () => stream.close(http2.constants.NGHTTP2_CANCEL));
  }

  #call(session: http2.ClientHttp2Session, request: object): http2.ClientHttp2Stream {
    const body = envelope(Buffer.from(JSON.stringify(request)));
    const stream = session.request({
      ':method': 'POST',
      ':path': '/fleetmq.v1.MessageService/Watch',
      'content-type': watchType,
      'content-length': body.length,
      'connect-protocol-version': '1',
      'accept-encoding': 'gzip, deflate, br, zstd',
      origin: 'http://localhost:5173',
      authorization: `Bearer ${this.#token}`,
    });
    return stream.on('error', ignore).end(body);
  }

  #request(): object {
    const keys = this.#site.feed === 'public' ? { allKeys: true } : { keys: [this.#name, everyone] };
    return { feeds: [{ topic, ...keys, cursor: this.#cursor }], asText: true, continueOnError: true };
  }

  #receive({ cursor, messages, error }: Update): void {
    assert.ok(error?.retriable ?? true, error?.message);
    if (error === undefined) this.#cursor = cursor;
    for (const { key, text } of messages) {
      const number = Number(text.slice(0, 12));
      assert.equal(number, this.#expected.get(key), `${this.#name} got record ${number} of ${key}`);
      this.#expected.set(key, number + 1);
      this.#site.counts.records++;
    }
  }
}

/** Returns a listener for chunks. It skips the envelope that ends a stream. */
function messageReader(deliver: (message: Uint8Array) => void): (chunk: Buffer) => void {
  let chunks: Buffer[] = [];
  let missing = 0;
  return (chunk) => {
    chunks.push(chunk);
    missing -= chunk.length;
    if (missing > 0) return;
    let rest = chunks.length === 1 ? chunk : Buffer.concat(chunks);
    while (rest.length >= envelopeBytes) {
      const end = envelopeBytes + rest.readUInt32BE(1);
      missing = end - rest.length;
      if (missing > 0) break;
      if (rest[0] === 0) deliver(rest.subarray(envelopeBytes, end));
      rest = rest.subarray(end);
    }
    chunks = rest.length > 0 ? [rest] : [];
  };
}
