/**
 * Finds out which brokers in service this gateway cannot reach, and whether it reaches the controllers' leader, so that a
 * client or a load balancer can choose among gateways. It sends nothing until it is asked. Callers share one check, whose result
 * is reused briefly, so their number does not add to the load on other nodes.
 */
import { MetadataService } from '@fleetmq/gen/client/metadata';
import { ControllerBrokerService } from '@fleetmq/gen/controller/cluster';
import { apiVersion } from '@fleetmq/metadata';
import type { ControllerCalls } from '@fleetmq/metadata/link';
import { type Clock, isDomainError } from '@fleetmq/shared';
import { leaderOf } from '../../domain/locate.ts';
import type { Upstreams } from './upstreams.ts';

export interface Unreachable {
  readonly unreachableBrokerIds: number[];
  readonly controllersUnreachable: boolean;
}

const timeoutMs = 2_000;
/** Shorter than a client's pause between two checks, which must be independent. */
const reuseMs = 500;

export class Reachability {
  readonly #upstreams: Upstreams;
  readonly #controllers: Pick<ControllerCalls, 'unary'>;
  readonly #check: () => Promise<Unreachable>;
  readonly #reachesAnyBroker: () => Promise<boolean>;

  constructor(upstreams: Upstreams, controllers: Pick<ControllerCalls, 'unary'>) {
    this.#upstreams = upstreams;
    this.#controllers = controllers;
    this.#check = shared(upstreams.clock, () => this.#probeAll());
    this.#reachesAnyBroker = shared(upstreams.clock, () => this.#probeBrokers());
  }

  /** Resolves within about two seconds. */
  check(): Promise<Unreachable> {
    return this.#check();
  }

  /** Resolves with true as soon as one broker in service responds, and otherwise within about two seconds. */
  reachesAnyBroker(): Promise<boolean> {
    return this.#reachesAnyBroker();
  }

  #probeBrokers(): Promise<boolean> {
    const { promise, resolve, reject } = Promise.withResolvers<boolean>();
    const probes = this.#brokersInService().map(async (brokerId) => {
      const isSilent = await isUnanswered(() => this.#ping(brokerId));
      if (!isSilent) resolve(true);
    });
    Promise.all(probes).then(() => resolve(false), reject);
    return promise;
  }

  async #probeAll(): Promise<Unreachable> {
    const request = { version: apiVersion };
    const brokerIds = this.#brokersInService();
    const [controllersUnreachable, ...silent] = await Promise.all([
      isUnanswered(() =>
        this.#controllers.unary(ControllerBrokerService.method.getClusterConfig, request, {
          timeoutMs,
          idempotent: true,
        }),
      ),
      ...brokerIds.map((brokerId) => isUnanswered(() => this.#ping(brokerId))),
    ]);
    // A broker that has died is usually fenced by the time that its probe ends.
    const remaining = this.#brokersInService();
    const unreachableBrokerIds = brokerIds.filter((id, index) => silent[index] && remaining.includes(id));
    return { unreachableBrokerIds, controllersUnreachable };
  }

  async #ping(brokerId: number): Promise<void> {
    const broker = leaderOf(this.#upstreams.image, brokerId);
    if (broker === undefined) return;
    const { getBrokerList } = MetadataService.method;
    await this.#upstreams.transportTo(broker).unary(getBrokerList, undefined, timeoutMs, undefined, {});
  }

  #brokersInService(): number[] {
    return this.#upstreams.image.brokers().flatMap(({ brokerId, state }) => (state === 'fenced' ? [] : brokerId));
  }
}

/** Runs one probe at a time, and reuses its result for `reuseMs`. */
function shared<Result>(clock: Clock, probe: () => Promise<Result>): () => Promise<Result> {
  let result: Promise<Result> | undefined;
  let expiresAtMs = 0;
  return () => {
    if (result === undefined || clock.monotonicMs() >= expiresAtMs) {
      expiresAtMs = Number.POSITIVE_INFINITY;
      result = probe().finally(() => {
        expiresAtMs = clock.monotonicMs() + reuseMs;
      });
    }
    return result;
  };
}

/** A refusal is a response too. */
async function isUnanswered(call: () => Promise<unknown>): Promise<boolean> {
  try {
    await call();
    return false;
  } catch (error) {
    if (!isDomainError(error)) throw error;
    return error.code === 'NOT_AVAILABLE' || error.code === 'TIMEOUT';
  }
}
