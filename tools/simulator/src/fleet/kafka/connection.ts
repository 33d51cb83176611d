/**
 * A Kafka client's connection to a gateway, which carries the real wire protocol. Requests and responses are delayed
 * but stay in order, and the connection can break before or after the gateway has seen a request. The gateway learns at
 * once that the client has closed it, because no server can tell a request that is still pending there from a new one.
 */
import { type Api, decodeResponse, encodeRequest, type Init } from '@fleetmq/kafka';
import { concatBytes, DomainError, type Random } from '@fleetmq/shared';
import { plainConnection } from '../../network/endpoint.ts';
import type { SimProcess } from '../../process.ts';
import type { KafkaListener, SimGateway } from '../gateway.ts';
import { clientAddress, clientNumberOf, type FleetWorld } from '../world.ts';

/** What the connections of one client process share. */
export interface KafkaClient {
  readonly world: FleetWorld;
  readonly process: SimProcess;
  readonly random: Random;
  /** Returns the gateways to which a request of this API may go now. */
  readonly gatewaysFor: (api: string) => readonly SimGateway[];
  readonly stallRate: number;
  /** Whether the faults are over. */
  readonly isCalm: () => boolean;
}

/** The fraction of requests, and of responses, at which a connection breaks. */
const breakRate = 0.02;
const address = clientAddress + clientNumberOf('kafka clients');

export class SimConnection {
  readonly gatewayAddress: number;
  readonly #client: KafkaClient;
  readonly #listener: KafkaListener;
  readonly #send: (deliver: () => void) => void;
  readonly #closing = new AbortController();
  /** The requests that the gateway has yet to read. */
  readonly #arrived: Uint8Array[] = [];
  /** The requests that await a response, oldest first. */
  readonly #inFlight: ((frame: Uint8Array | undefined) => void)[] = [];
  #wake: (() => void) | undefined;
  #correlationId = 0;
  #isOpen = true;

  constructor(client: KafkaClient, gatewayAddress: number, listener: KafkaListener) {
    const { network } = client.world;
    const close = (): void => this.close();
    this.gatewayAddress = gatewayAddress;
    this.#client = client;
    this.#listener = listener;
    this.#send = network.ordered(address, gatewayAddress, close);
    const respond = network.ordered(gatewayAddress, address, close);
    const served = listener.server.serve({
      connection: { ...plainConnection(address), protocol: 'kafka' },
      reached: { host: 'node', port: gatewayAddress },
      closed: this.#closing.signal,
      draining: new AbortController().signal,
      read: () => this.#read(),
      write: async (pieces) => {
        const frame = concatBytes(pieces).subarray(4);
        if (listener.process.isAlive)
          respond(() => this.#deliver(client.process, () => this.#inFlight.shift()?.(frame)));
      },
      destroy: close,
    });
    void served.then(close);
  }

  get isOpen(): boolean {
    return this.#isOpen;
  }

  /** Resolves with undefined if the connection closes first, as it does after `timeoutMs`. */
  async request<Request, Response>(
    api: Api<Request, Response>,
    version: number,
    body: Init<Request>,
    timeoutMs: number,
  ): Promise<Response | undefined> {
    const { process, world } = this.#client;
    const correlationId = ++this.#correlationId;
    const bytes = concatBytes(encodeRequest(api, { version, correlationId, clientId: process.name }, body));
    const timer = process.after(timeoutMs, () => this.close());
    const frame = await new Promise<Uint8Array | undefined>((resolve) => {
      this.#inFlight.push(resolve);
      this.#send(() =>
        this.#deliver(this.#listener.process, () => {
          world.trace.note(`${api.name} of ${process.name}`, [bytes.length]);
          this.#arrived.push(bytes);
          this.#wake?.();
        }),
      );
    });
    timer.cancel();
    if (frame === undefined) return undefined;
    const response = decodeResponse(api, version, frame);
    if (response.correlationId !== correlationId) {
      world.fail('safety', 'Kafka responses are in request order', `${response.correlationId} for ${correlationId}`);
    }
    return response.body;
  }

  close(): void {
    if (!this.#isOpen) return;
    this.#isOpen = false;
    this.#listener.process.after(0, () => {
      this.#closing.abort(new DomainError('CANCELLED', 'the client has closed its connection'));
      this.#wake?.();
    });
    const inFlight = this.#inFlight.splice(0);
    this.#client.process.after(0, () => {
      for (const resolve of inFlight) resolve(undefined);
    });
  }

  #deliver(receiver: SimProcess, deliver: () => void): void {
    const { world, random, isCalm } = this.#client;
    if (!this.#isOpen) return;
    if (receiver.isAlive && (isCalm() || random.next() >= breakRate)) {
      receiver.run(deliver);
      return;
    }
    world.counts.add('kafka: connections broken');
    this.close();
  }

  async #read(): Promise<Uint8Array | undefined> {
    while (this.#arrived.length === 0 && !this.#closing.signal.aborted) {
      await new Promise<void>((resolve) => {
        this.#wake = resolve;
      });
    }
    return this.#arrived.shift();
  }
}
