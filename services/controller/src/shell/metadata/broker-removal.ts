/** Permanently removes a broker at an operator's request. The leader plans the removal and proposes it as a command. */
import type { Logger } from '@fleetmq/shared';
import { planRemoval, type Removal } from '../../domain/removal.ts';
import type { Proposals } from '../raft/propose.ts';
import type { LeaderView } from './leader-view.ts';

export interface BrokerRemovalOptions {
  readonly leader: LeaderView;
  readonly proposals: Pick<Proposals, 'propose'>;
  readonly logger: Logger;
}

export class BrokerRemoval {
  readonly #options: BrokerRemovalOptions;

  constructor(options: BrokerRemovalOptions) {
    this.#options = options;
  }

  /**
   * Throws the errors of `planRemoval`, or INVALID_REQUEST if the broker is in service or is the last in-sync replica
   * of a partition.
   */
  async remove(removal: Removal, signal: AbortSignal): Promise<void> {
    const { leader, proposals, logger } = this.#options;
    const command = await leader.plan({ signal, validateOnly: false }, (image) => planRemoval(image, removal));
    await proposals.propose(command, signal);
    logger.info({ audit: true, broker: removal.brokerId, force: removal.force }, 'broker removed');
  }
}
