/** Proposes the demotions and returns that `domain/slowness.ts` decides. A command that fails is retried at the next heartbeat. */
import type { BrokerImage, SlowPart } from '@fleetmq/metadata';
import { type BrokerId, type Clock, isDomainError, type Logger } from '@fleetmq/shared';
import { canDemoteFurther } from '../../domain/apply/apply-demotion.ts';
import type { Heartbeat } from '../../domain/heartbeat.ts';
import { Slowness, type SlownessOptions } from '../../domain/slowness.ts';
import type { MetadataView } from '../../domain/view.ts';
import type { Proposals } from '../raft/propose.ts';

export interface SlowBrokersOptions extends SlownessOptions {
  readonly view: () => MetadataView;
  readonly proposals: Pick<Proposals, 'propose'>;
  readonly clock: Clock;
  readonly logger: Logger;
}

const unmeasured = { disk: undefined, network: undefined, load: 0 };

export class SlowBrokers {
  readonly #options: SlowBrokersOptions;
  readonly #slowness: Slowness;
  /** The metadata version at which each demoted broker had nothing left to give up. */
  readonly #settled = new WeakMap<BrokerImage, number>();
  /** One command at a time keeps the number of demoted brokers within its limit. */
  #isProposing = false;

  constructor(options: SlowBrokersOptions) {
    this.#options = options;
    this.#slowness = new Slowness(options);
  }

  list(): { brokerId: BrokerId; part: SlowPart; latencyMs?: number }[] {
    return this.#options
      .view()
      .brokers()
      .flatMap(({ brokerId, slow: part, state }) => {
        if (part === undefined || state === 'fenced') return [];
        const latencyMs = this.#slowness.latencyOf(brokerId, part);
        return { brokerId, part, ...(latencyMs !== undefined && { latencyMs }) };
      });
  }

  /** Returns the brokers that keep their partitions despite a slow disk. */
  withSlowDisks(): BrokerId[] {
    const serving = this.#options
      .view()
      .brokers()
      .filter(({ state, slow }) => state !== 'fenced' && !slow);
    return serving.map(({ brokerId }) => brokerId).filter((brokerId) => this.#slowness.hasSlowDisk(brokerId));
  }

  async onHeartbeat(broker: BrokerImage, { speed = unmeasured }: Heartbeat): Promise<void> {
    const { proposals, clock, logger } = this.#options;
    const view = this.#options.view();
    if (broker.state === 'fenced') return;
    const slow = this.#slowness.judge(broker, speed, view.brokers(), clock.monotonicMs());
    if (this.#isProposing || (slow === broker.slow && (slow === undefined || this.#isSettled(view, broker)))) return;
    const { brokerId, brokerEpoch } = broker;
    this.#isProposing = true;
    try {
      await proposals.propose({ kind: 'demote-broker', brokerId, brokerEpoch, ...(slow && { slow }) });
      if (slow === undefined) logger.info({ broker: brokerId }, 'broker no longer demoted');
      else if (slow !== broker.slow)
        logger.warn(
          { broker: brokerId, slow, latencyMs: speed[slow] },
          'broker demoted: it is much slower than its peers',
        );
    } catch (error) {
      if (!isDomainError(error)) throw error;
      logger.info({ error, command: 'demote-broker' }, 'broker command failed');
    } finally {
      this.#isProposing = false;
    }
  }

  #isSettled(view: MetadataView, broker: BrokerImage): boolean {
    if (this.#settled.get(broker) !== view.version && canDemoteFurther(view, broker.brokerId)) return false;
    this.#settled.set(broker, view.version);
    return true;
  }
}
