/**
 * Sends the polls of a worker's queues together, in one PollQueues call for each broker. Polls that are made in the same turn of
 * the event loop share a call, and so do those that gather while earlier calls are in flight.
 *
 * It never retries. A poll that fails here is repeated as a PollJobs call, which finds the coordinator and reports errors.
 */

import { QueueService } from '@fleetmq/gen/client/queue';
import { PollQueuesRequestField, PollQueuesResponseField } from '@fleetmq/gen/fields';
import { pollsPerCallMax, readBytes, visitFields, WireReader, WireWriter } from '@fleetmq/shared';
import { toClientError } from '../../rpc/errors.ts';
import type { LongPollDeps, Route } from '../long-polls.ts';

interface Pending {
  readonly queue: string;
  readonly encode: () => Uint8Array;
  readonly resolve: (response: Uint8Array | undefined) => void;
}

interface Broker {
  route: Route;
  pending: Pending[];
  callsInFlight: number;
  isScheduled: boolean;
}

const callsInFlightMax = 4;
/** A request stops growing at this size, so that it usually fits the client's shared stream. */
const requestBytes = 48 * 1_024;
const timeoutMs = 5_000;
/** A proxy that refuses the call is not asked again for this long. */
const refusedMs = 60_000;
const failuresMax = 2 * callsInFlightMax;

export class JointPolls {
  readonly #deps: LongPollDeps;
  readonly #signal: AbortSignal;
  /** By broker ID. */
  readonly #brokers = new Map<number, Broker>();
  /** How many calls in a row have failed. */
  #failures = 0;
  #refusedUntilMs = Number.NEGATIVE_INFINITY;

  /** The signal cancels all calls. */
  constructor(deps: LongPollDeps, signal: AbortSignal) {
    this.#deps = deps;
    this.#signal = signal;
  }

  get isAvailable(): boolean {
    const { metadata } = this.#deps;
    return !metadata.isEndUser && metadata.ports.clock.monotonicMs() >= this.#refusedUntilMs;
  }

  /** Resolves with the encoded PollJobsResponse, or with undefined if the call has failed. `encode` is called when the call is made. */
  send(route: Route, queue: string, encode: () => Uint8Array): Promise<Uint8Array | undefined> {
    const broker = this.#brokers.get(route.brokerId) ?? { route, pending: [], callsInFlight: 0, isScheduled: false };
    this.#brokers.set(route.brokerId, broker);
    broker.route = route;
    this.#schedule(broker);
    return new Promise((resolve) => broker.pending.push({ queue, encode, resolve }));
  }

  #schedule(broker: Broker): void {
    if (broker.isScheduled) return;
    broker.isScheduled = true;
    this.#deps.later(() => {
      broker.isScheduled = false;
      while (broker.pending.length > 0 && broker.callsInFlight < callsInFlightMax) void this.#call(broker);
    });
  }

  async #call(broker: Broker): Promise<void> {
    const { metadata } = this.#deps;
    const { request, polls } = this.#takeRequest(broker);
    const responses: Uint8Array[] = [];
    broker.callsInFlight++;
    try {
      const channel = metadata.viaGateway ? metadata.anyChannel() : broker.route.channel;
      const call = { timeoutMs, signal: this.#signal };
      const response = await channel.rawUnary(QueueService.method.pollQueues, request, call);
      visitFields(new WireReader(response), (field, reader) => {
        if (field === PollQueuesResponseField.responses) responses.push(readBytes(reader, 'responses'));
      });
      this.#failures = 0;
    } catch (error) {
      this.#onFailed(error);
      // These would probably fail too, each after its own timeout.
      polls.push(...broker.pending.splice(0));
    }
    broker.callsInFlight--;
    for (const [index, { resolve }] of polls.entries()) resolve(responses[index]);
    if (broker.pending.length > 0) this.#schedule(broker);
  }

  /** A queue's second poll goes in the next call, so that the worker runs some of its jobs while the others are committed. */
  #takeRequest(broker: Broker): { readonly request: Uint8Array; readonly polls: Pending[] } {
    const writer = new WireWriter(4_096);
    writer.textField(PollQueuesRequestField.clientId, this.#deps.clientId);
    writer.varintField(PollQueuesRequestField.coordinatorId, broker.route.brokerId);
    const byQueue = new Map<string, Pending>();
    const left: Pending[] = [];
    for (const poll of broker.pending) {
      const isFull = byQueue.size === pollsPerCallMax || writer.length >= requestBytes;
      if (isFull || byQueue.has(poll.queue)) left.push(poll);
      else {
        byQueue.set(poll.queue, poll);
        writer.bytesField(PollQueuesRequestField.polls, poll.encode());
      }
    }
    broker.pending = left;
    return { request: writer.finish(), polls: [...byQueue.values()] };
  }

  #onFailed(error: unknown): void {
    this.#failures++;
    if (toClientError(error).retriable && this.#failures < failuresMax) return;
    this.#failures = 0;
    this.#refusedUntilMs = this.#deps.metadata.ports.clock.monotonicMs() + refusedMs;
  }
}
