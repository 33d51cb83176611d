/**
 * The network as simulated processes see it. A server mounts the same routes as on a real listener, and callers use a
 * Connect `Transport` or a lane (`lane.ts`). Messages travel as bytes (`wire.ts`), so that the wire formats are
 * simulated too.
 */
import {
  create,
  type DescMessage,
  type DescMethod,
  fromBinary,
  type MessageInitShape,
  type MessageShape,
  toBinary,
} from '@bufbuild/protobuf';
import type { Transport } from '@connectrpc/connect';
import type { LaneTransport, PeerConnection, ServiceRoutes } from '@fleetmq/rpc';
import type { SimProcess } from '../process.ts';
import { Endpoint, plainConnection } from './endpoint.ts';
import { type LaneWindows, SimLane } from './lane.ts';
import { Links, type LinksOptions, type NetworkCounters } from './links.ts';
import { mapped } from './queue.ts';
import { Wire, type WireCall } from './wire.ts';

/** Observes each message of a typed unary call when it is sent and when it reaches a live process. Must not throw. */
export type NetworkObserver = (seen: {
  readonly from: number;
  readonly to: number;
  readonly method: DescMethod;
  readonly kind: 'request' | 'response';
  readonly stage: 'leaves' | 'arrives';
  readonly message: MessageShape<DescMessage>;
}) => void;

export interface NetworkOptions extends LinksOptions {
  readonly observe?: NetworkObserver;
  /** What a listener knows about a caller, which stands in for TLS. By default, connections are plaintext. */
  readonly connectionOf?: ((from: number, to: number) => PeerConnection) | undefined;
  /** Observes arriving packets for the trace. */
  readonly onPacket?: (from: number, to: number, method: DescMethod, bytes: Uint8Array) => void;
  /** Called when a handler throws anything but a DomainError, which is a bug. */
  readonly onBug: (error: unknown) => void;
  /** How long a stream over a cut link takes to fail. Default 2 s. */
  readonly breakMs?: number;
  /** How long PINGs take to detect a silent peer. By default, no PINGs are sent. */
  readonly keepaliveMs?: number;
  /**
   * A call whose request or response is lost fails soon after `keepaliveMs`, as over TCP, where only a broken
   * connection loses messages. By default, it ends only at its timeout.
   */
  readonly breaksOnLoss?: boolean;
}

export class SimNetwork {
  readonly #options: NetworkOptions;
  readonly #endpoints = new Map<number, Endpoint>();
  /** Further addresses under which a listener can be called, each with its own address. */
  readonly aliases: Map<number, number> = new Map();
  readonly #links: Links;
  readonly #wire: Wire;

  constructor(options: NetworkOptions) {
    const { time, onPacket, breakMs = 2_000, keepaliveMs, connectionOf = plainConnection } = options;
    this.#options = options;
    this.#links = new Links(options);
    this.#wire = new Wire({
      time,
      onPacket,
      breakMs,
      keepaliveMs,
      breaksOnLoss: options.breaksOnLoss ?? false,
      connectionOf,
      links: this.#links,
      endpointAt: (address) => this.#endpoints.get(address),
    });
  }

  get counters(): NetworkCounters {
    return this.#links.counters;
  }

  /** `draining` aborts when the listener begins to close. Default: it never does. */
  listen(
    id: number,
    process: SimProcess,
    routes: readonly ServiceRoutes[],
    draining: AbortSignal = new AbortController().signal,
  ): void {
    this.#endpoints.set(id, new Endpoint(process, routes, { draining, onBug: this.#options.onBug }));
  }

  cut(from: number, to: number): void {
    this.#links.cut(from, to);
    this.#wire.cut(from, to);
  }

  /** Closes the open connections between two addresses. New ones succeed. */
  reset(from: number, to: number): void {
    this.#wire.reset(from, to);
  }

  isCut(from: number, to: number): boolean {
    return this.#links.isCut(from, to);
  }

  healAll(): void {
    this.#links.healAll();
  }

  /** One direction of a plain connection. See `Links.ordered`. */
  ordered(from: number, to: number, broken: () => void): (deliver: () => void) => void {
    return this.#links.ordered(from, to, broken);
  }

  /** Call this when a process ends. With `isSilent`, peers are not notified and half-open connections time out. */
  ended(process: SimProcess, isSilent: boolean): void {
    this.#wire.ended(process, isSilent);
  }

  /** Call this when the run ends, because pending calls would keep the whole run in memory. */
  close(): void {
    this.#wire.close();
  }

  /** Call this when a process is paused. */
  paused(process: SimProcess): void {
    this.#wire.paused(process);
  }

  /** Creates a transport from the process at address `from` to the listener at `to`. */
  transport(from: number, process: SimProcess, address: number): Transport {
    const to = this.aliases.get(address) ?? address;
    return {
      unary: async (method, signal, timeoutMs, header, input) => {
        if (!process.isAlive) await new Promise(() => undefined);
        const message = (await this.#unary(
          headed({ from, to, process, method, signal, timeoutMs }, header),
          input,
        )) as never;
        return { stream: false, service: method.parent, method, header: noHeaders, trailer: noHeaders, message };
      },
      stream: async (method, signal, timeoutMs, header, input) => {
        if (!process.isAlive) await new Promise(() => undefined);
        const message = this.#stream(headed({ from, to, process, method, signal, timeoutMs }, header), input) as never;
        return { stream: true, service: method.parent, method, header: noHeaders, trailer: noHeaders, message };
      },
    };
  }

  /** Like `transport`, but also supports raw calls. */
  lane(from: number, process: SimProcess, address: number, windows: Partial<LaneWindows> = {}): LaneTransport {
    const to = this.aliases.get(address) ?? address;
    return new SimLane(this.#wire, { from, to, process, typed: this.transport(from, process, to), windows });
  }

  #unary(call: WireCall, input: MessageInitShape<DescMessage>): Promise<MessageShape<DescMessage>> {
    const { from, to, method } = call;
    const { observe } = this.#options;
    const request = create(method.input, input);
    const asked = { from, to, method, kind: 'request', message: request } as const;
    observe?.({ ...asked, stage: 'leaves' });
    return this.#wire.unary({
      ...call,
      bytes: toBinary(method.input, request),
      onArrival: () => observe?.({ ...asked, stage: 'arrives' }),
      decode: (bytes) => {
        const message = fromBinary(method.output, bytes);
        observe?.({ from: to, to: from, method, kind: 'response', message, stage: 'leaves' });
        return message;
      },
      onAnswer: (message) => observe?.({ from: to, to: from, method, kind: 'response', message, stage: 'arrives' }),
    });
  }

  #stream(call: WireCall, input: AsyncIterable<unknown>): AsyncIterable<MessageShape<DescMessage>> {
    const { process, method } = call;
    const stream = this.#wire.stream({ ...call, windowBytes: Number.POSITIVE_INFINITY });
    const send = async (): Promise<void> => {
      for await (const item of input) {
        if (!process.isAlive) return;
        stream.requests.send(toBinary(method.input, create(method.input, item as never)));
      }
      stream.end();
    };
    send().catch((error: unknown) => this.#options.onBug(error));
    return mapped(stream.answers, (bytes) => fromBinary(method.output, bytes));
  }
}

const noHeaders = new Headers();

function headed(call: WireCall, header: HeadersInit | undefined): WireCall {
  return header === undefined ? call : { ...call, headers: Object.fromEntries(new Headers(header)) };
}
