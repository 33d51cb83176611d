/**
 * Implements Check, List and Watch of grpc.health.v1 over one state object, which the composition root updates. The name ''
 * stands for the whole process.
 *
 * A watcher receives the current state and then each change. A slow watcher receives only the newest, so nothing is queued.
 * The number of watchers is limited. Spec: https://github.com/grpc/grpc/blob/master/doc/health-checking.md
 */

import { Code, ConnectError } from '@connectrpc/connect';
import { Health, HealthCheckResponse_ServingStatus } from '@fleetmq/gen/grpc/health/v1/health';
import { DomainError, LimitExceeded, pause } from '@fleetmq/shared';
import { nodeTimers } from '@fleetmq/shared/node';
import { type ServiceRoutes, typedRoutes } from '../call/routes.ts';

export type ServingStatus = 'serving' | 'not_serving';

export interface HealthState {
  /** `service` is a protobuf service name, such as `rustmq.client.ProducerService`, or '' for the whole process. */
  set(service: string, status: ServingStatus): void;
  /** Sets every known service, as at the start of a shutdown. */
  setAll(status: ServingStatus): void;
  /** Returns undefined if the service's status was never set. */
  get(service: string): ServingStatus | undefined;
  entries(): ReadonlyMap<string, ServingStatus>;
  /** Calls `listener` after each status change, until the result is disposed of. */
  subscribe(listener: () => void): Disposable;
  /**
   * Finds out whether the other nodes that a service needs respond now. If not, it is reported as `not_serving`. Anyone can cause
   * any number of calls, so they must share their work, and resolve within seconds.
   */
  readonly probe?: (service: string) => Promise<boolean>;
}

export interface HealthOptions {
  /** The maximum number of open Watch calls. Further calls get LIMIT_EXCEEDED. Default 1,000. */
  readonly watchersMax?: number;
}

/** Creates a state in which the process is `not_serving` until it reports otherwise. */
export function createHealthState(): HealthState {
  const statuses = new Map<string, ServingStatus>([['', 'not_serving']]);
  const listeners = new Set<() => void>();
  const change = (service: string, status: ServingStatus): boolean => {
    if (statuses.get(service) === status) return false;
    statuses.set(service, status);
    return true;
  };
  const notify = (): void => {
    for (const listener of listeners) listener();
  };
  return {
    set(service, status) {
      if (change(service, status)) notify();
    },
    setAll(status) {
      const changes = [...statuses.keys()].filter((service) => change(service, status));
      if (changes.length > 0) notify();
    },
    get: (service) => statuses.get(service),
    entries: () => statuses,
    subscribe(listener) {
      listeners.add(listener);
      return { [Symbol.dispose]: () => void listeners.delete(listener) };
    },
  };
}

/** How often a watch repeats its probe. */
const probeIntervalMs = 1_000;

async function statusOf(state: HealthState, service: string): Promise<ServingStatus | undefined> {
  const isCutOff = state.get(service) === 'serving' && (await state.probe?.(service)) === false;
  return isCutOff ? 'not_serving' : state.get(service);
}

function wireStatus(status: ServingStatus | undefined): HealthCheckResponse_ServingStatus {
  if (status === undefined) return HealthCheckResponse_ServingStatus.SERVICE_UNKNOWN;
  const { SERVING, NOT_SERVING } = HealthCheckResponse_ServingStatus;
  return status === 'serving' ? SERVING : NOT_SERVING;
}

/** Creates the service's routes. Watches end when `draining` aborts, so that they do not delay a shutdown. */
export function healthRoutes(state: HealthState, draining: AbortSignal, options: HealthOptions = {}): ServiceRoutes {
  const watchersMax = options.watchersMax ?? 1_000;
  let watchers = 0;
  return typedRoutes(Health, {
    async check({ service }) {
      const status = await statusOf(state, service);
      if (status === undefined) throw new ConnectError(`no service named "${service}" here`, Code.NotFound);
      return { status: wireStatus(status) };
    },
    async list() {
      const entryOf = async (service: string) => [service, { status: wireStatus(await statusOf(state, service)) }];
      const statuses = await Promise.all([...state.entries().keys()].map(entryOf));
      return { statuses: Object.fromEntries(statuses) };
    },
    async *watch({ service }, context) {
      if (watchers >= watchersMax) throw new LimitExceeded(`too many health watches (${watchers} are open)`);
      watchers++;
      try {
        for await (const status of changes(state, service, AbortSignal.any([context.signal, draining]))) {
          yield { status: wireStatus(status) };
        }
      } finally {
        watchers--;
      }
      if (draining.aborted) throw new DomainError('SHUTTING_DOWN', 'the server is closing');
    },
  });
}

/** Yields the current status and then each change, until the signal aborts. */
async function* changes(
  state: HealthState,
  service: string,
  signal: AbortSignal,
): AsyncGenerator<ServingStatus | undefined, void> {
  const onChange = (wake: () => void): (() => void) => {
    const subscription = state.subscribe(wake);
    return () => subscription[Symbol.dispose]();
  };
  let told: ServingStatus | undefined | 'nothing' = 'nothing';
  while (!signal.aborted) {
    const status = await statusOf(state, service);
    if (status === told) {
      await pause(nodeTimers, probeIntervalMs, signal, onChange);
      continue;
    }
    told = status;
    yield status;
  }
}
