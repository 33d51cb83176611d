/**
 * Derives the broker's readiness and grpc.health.v1 status from the state that the controllers have recorded for it.
 */
import type { MetadataWatch } from '@fleetmq/metadata/link';
import type { HealthState } from '@fleetmq/rpc';
import type { Conditions } from '@fleetmq/shared';
import { type BrokerId, whenAborted } from '@fleetmq/shared';
import type { Readiness } from '@fleetmq/shared/node';
import { isCatchingUp } from '../../domain/rejoin.ts';
import type { NodeListener } from '../node.ts';
import type { LinkState } from './controller-link.ts';

/** The readiness conditions, in the order in which they are met. */
export const condition = {
  registered: 'registered',
  caughtUp: 'metadata caught up',
  inService: 'in service',
  inSync: 'replicas in sync',
} as const;

export class ServiceState implements NodeListener {
  readonly #readiness: Readiness;
  readonly #health: HealthState;
  #services: readonly string[] = [];
  /** Whether the broker has left service permanently. */
  #hasEnded = false;
  #conditions: Conditions | undefined;

  constructor(readiness: Readiness, health: HealthState) {
    this.#readiness = readiness;
    this.#health = health;
  }

  serves(services: readonly string[]): void {
    this.#services = services;
    this.onLinkState('starting');
  }

  /** Keeps the broker unready until its replicas have rejoined their ISRs. Falling behind later does not count. */
  awaitReplicas(watch: Pick<MetadataWatch, 'image' | 'onChange'>, brokerId: BrokerId): void {
    const check = (): void => {
      if (watch.image.partitionsOfBroker(brokerId).some((partition) => isCatchingUp(partition, brokerId))) return;
      stopWatching();
      this.#readiness.pass(condition.inSync);
    };
    this.#readiness.fail(condition.inSync, 'catching up');
    const stopWatching = watch.onChange(check);
    check();
  }

  /** `lost` aborts when the broker loses its data directory. */
  watchStorage(lost: AbortSignal): void {
    whenAborted(lost, () => this.#end(lost.reason.message));
  }

  watchConditions(conditions: Conditions): void {
    this.#conditions = conditions;
  }

  /** An impaired broker stays in service, because it must still serve reads and deletions. */
  get impairment(): string | undefined {
    return this.#conditions?.impairment()?.message;
  }

  onStop(): void {
    this.#end('stopping');
  }

  onRegistered(): void {
    this.#readiness.pass(condition.registered);
  }

  onCaughtUp(): void {
    this.#readiness.pass(condition.caughtUp);
  }

  onLinkState(state: LinkState): void {
    if (this.#hasEnded) return;
    const isActive = state === 'active';
    if (isActive) this.#readiness.pass(condition.inService);
    else this.#readiness.fail(condition.inService, state);
    for (const service of this.#services) this.#health.set(service, isActive ? 'serving' : 'not_serving');
  }

  #end(reason: string): void {
    this.#hasEnded = true;
    this.#readiness.fail(condition.inService, reason);
    this.#health.setAll('not_serving');
  }
}
