/**
 * Makes single calls in Connect's JSON protocol (https://connectrpc.com/docs/protocol), and derives the connection state from them.
 * Whatever is not the gateway's own response, such as a proxy's error page, counts as an outage.
 */
import { DomainError, whenAborted } from '@fleetmq/shared';
import type { ConnectionState } from '../rpc/connection.ts';
import { cancelled } from '../rpc/errors.ts';
import { onEvent, withSignal } from '../rpc/signals.ts';
import { errorOf } from './wire-errors.ts';

export interface Request {
  /** Such as `fleetmq.v1.MessageService/Publish`. */
  readonly method: string;
  readonly body: object;
  readonly token: string | undefined;
  readonly signal: AbortSignal;
}

const headBytes = 5;
const endFlag = 2;
const encoder = new TextEncoder();
const decoder = new TextDecoder();

export class Transport {
  readonly url: string;
  readonly listeners = new Set<(state: ConnectionState) => unknown>();
  /** Aborts when the client is closed. */
  readonly closing = new AbortController();
  state: ConnectionState = 'connecting';
  readonly #fetch: typeof fetch | undefined;
  #hasJustFailed = false;

  constructor(url: string, ownFetch: typeof fetch | undefined) {
    this.url = url.replace(/\/+$/, '');
    this.#fetch = ownFetch;
    const { signal } = this.closing;
    onEvent('offline', () => this.setState('reconnecting'), signal);
    whenAborted(signal, () => this.setState('closed'));
  }

  async unary<Response>(request: Request): Promise<Response> {
    const exchange = async (signal: AbortSignal): Promise<Response> => {
      const response = await this.#post({ ...request, signal }, 'application/json', JSON.stringify(request.body));
      return await response.json();
    };
    try {
      const body = await withSignal([request.signal], (signal) =>
        Promise.race([exchange(signal), networkChange(signal)]),
      );
      this.#noteResponse();
      return body;
    } catch (thrown) {
      throw this.#explain(thrown, request);
    }
  }

  /** `onData` gets the size of each piece that arrives. */
  async *stream<Response>(request: Request, onData?: (count: number) => void): AsyncGenerator<Response> {
    const message = encoder.encode(JSON.stringify(request.body));
    const envelope = new Uint8Array(headBytes + message.length);
    new DataView(envelope.buffer).setUint32(1, message.length);
    envelope.set(message, headBytes);
    try {
      const response = await this.#post(request, 'application/connect+json', envelope);
      for await (const { flags, text } of envelopesOf(response, onData)) {
        const body = JSON.parse(text);
        this.#noteResponse();
        if ((flags & endFlag) === 0) yield body;
        else if (body.error) throw errorOf(body.error) ?? new Error(body.error.message);
        else return;
      }
      throw new Error('the stream was cut off');
    } catch (thrown) {
      throw this.#explain(thrown, request);
    }
  }

  /** Following a link fails a page's calls too, so only a second failure changes the state. */
  noteFailure(): void {
    if (this.#hasJustFailed && this.state === 'connected') this.setState('reconnecting');
    this.#hasJustFailed = true;
  }

  setState(state: ConnectionState): void {
    if (state === this.state || this.state === 'closed') return;
    this.state = state;
    // A listener's error must not fail the call that has changed the state.
    for (const listener of this.listeners) queueMicrotask(() => listener(state));
  }

  async #post(
    { method, token, signal }: Request,
    type: string,
    body: string | Uint8Array<ArrayBuffer>,
  ): Promise<Response> {
    const headers = {
      'content-type': type,
      'connect-protocol-version': '1',
      ...(token && { authorization: `Bearer ${token}` }),
    };
    const response = await (this.#fetch ?? fetch)(`${this.url}/${method}`, { method: 'POST', headers, body, signal });
    if (response.ok && response.headers.get('content-type')?.startsWith(type)) return response;
    const error = errorOf(await response.json().catch(() => undefined));
    // A page whose tokens are refused is not connected.
    if (error && error.code !== 'UNAUTHENTICATED') this.#noteResponse();
    if (!error && response.status === 413)
      throw new DomainError('REQUEST_TOO_LARGE', 'the request is too large for the proxy (HTTP 413)');
    throw error ?? new Error(`HTTP ${response.status}`);
  }

  #noteResponse(): void {
    this.#hasJustFailed = false;
    this.setState('connected');
  }

  #explain(thrown: unknown, { signal }: Request): DomainError {
    if (signal.aborted) return cancelled(signal.reason);
    if (thrown instanceof DomainError) return thrown;
    this.noteFailure();
    const text = `no response from a gateway at ${this.url} (${thrown}): check the URL, its certificate and cors.origins`;
    return new DomainError('NOT_AVAILABLE', text, { cause: thrown, outcomeUnknown: true });
  }
}

/** A call from before an `online` event is probably dead, which could take a minute to show. */
function networkChange(signal: AbortSignal): Promise<never> {
  return new Promise((_, reject) => onEvent('online', () => reject(new Error('the network has changed')), signal));
}

async function* envelopesOf(
  response: Response,
  onData?: (count: number) => void,
): AsyncGenerator<{ readonly flags: number; readonly text: string }> {
  const reader = (response.body as ReadableStream<Uint8Array>).getReader();
  let unread = new Uint8Array(0);
  for (let piece = await reader.read(); !piece.done; piece = await reader.read()) {
    onData?.(piece.value.length);
    const joined = new Uint8Array(unread.length + piece.value.length);
    joined.set(unread);
    joined.set(piece.value, unread.length);
    unread = joined;
    while (unread.length >= headBytes) {
      const end = headBytes + new DataView(unread.buffer, unread.byteOffset).getUint32(1);
      if (unread.length < end) break;
      yield { flags: unread[0] as number, text: decoder.decode(unread.subarray(headBytes, end)) };
      unread = unread.subarray(end);
    }
  }
}
