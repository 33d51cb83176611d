/**
 * Serves the feature level calls, which report the levels in use and the levels that every node supports, and enable
 * higher ones. Brokers report their supported levels when they register. The log does not record what controllers
 * and gateways support, so each controller is asked about itself and the gateways that watch it.
 *
 * A controller that joins between that query and the command is checked as it joins (`member-changes.ts`). An existing
 * one can lose support for a level only through a software downgrade, and it then refuses to run (`state-machine.ts`).
 */
import {
  type FeatureLevels,
  type MetadataImage,
  requireLevel,
  servedLevel,
  supportedFeatures,
} from '@fleetmq/metadata';
import type { Logger, LogIndex } from '@fleetmq/shared';
import { previewCommand } from '../../domain/apply/apply.ts';
import { type FeatureReport, type NodeFeatures, planFeatures, reportFeatures } from '../../domain/feature-levels.ts';
import type { PeerAddress } from '../../domain/peers.ts';
import type { LeadershipState } from '../raft/leadership.ts';
import type { LinearReads } from '../raft/linear-reads.ts';
import type { Proposals } from '../raft/propose.ts';
import type { GatewayWatches, WatcherFeatures } from './gateway-watches.ts';
import type { CallOptions } from './leader-view.ts';

/** What a controller reports about itself and its gateways. */
export interface SupportedLevels {
  readonly features: FeatureLevels;
  readonly watchers: readonly WatcherFeatures[];
}

export interface FeatureAdminOptions {
  readonly controllerId: number;
  readonly image: () => MetadataImage;
  readonly appliedIndex: () => LogIndex;
  /** All members of the quorum. */
  readonly members: () => readonly PeerAddress[];
  /** Queries the controller at an address. May reject. */
  readonly ask: (address: PeerAddress, signal: AbortSignal) => Promise<SupportedLevels>;
  readonly gateways: GatewayWatches;
  readonly leadership: LeadershipState;
  readonly proposals: Proposals;
  readonly reads: LinearReads;
  readonly logger: Logger;
}

export class FeatureAdmin {
  readonly #options: FeatureAdminOptions;

  constructor(options: FeatureAdminOptions) {
    this.#options = options;
  }

  /** Reads metadata that a quorum has confirmed, and queries every controller. */
  async list(signal: AbortSignal): Promise<readonly FeatureReport[]> {
    await this.#options.reads.read(signal);
    return await this.#report(signal);
  }

  /**
   * If `levels` is empty, enables the highest levels that every node supports. Returns the features after the change,
   * or their current state with `validateOnly`.
   */
  async update(levels: FeatureLevels, { signal, validateOnly }: CallOptions): Promise<readonly FeatureReport[]> {
    const { leadership, proposals, image, appliedIndex, logger } = this.#options;
    leadership.requireReady();
    requireLevel(image().cluster.features, { ...servedLevel, what: 'raising a level' });
    const command = planFeatures(await this.#report(signal), levels);
    previewCommand(image(), command, (appliedIndex() + 1) as LogIndex);
    if (!validateOnly) {
      await proposals.propose(command, signal);
      logger.info({ audit: true, levels: Object.fromEntries(command.levels) }, 'feature levels raised');
    }
    return await this.#report(signal);
  }

  async #report(signal: AbortSignal): Promise<readonly FeatureReport[]> {
    const { image, members, controllerId, gateways } = this.#options;
    const others = members().filter((each) => each.controllerId !== controllerId);
    const controllers = await Promise.all(others.map((address) => this.#featuresAt(address, signal)));
    const own = nodesAt(controllerId, { features: supportedFeatures, watchers: gateways.list() });
    const brokers = image()
      .brokers()
      .map(({ brokerId, features }): NodeFeatures => ({ node: `broker ${brokerId}`, features }));
    return reportFeatures(image().cluster.features, [...own, ...controllers.flat(), ...brokers]);
  }

  async #featuresAt(address: PeerAddress, signal: AbortSignal): Promise<readonly NodeFeatures[]> {
    const node = `controller ${address.controllerId}`;
    try {
      return nodesAt(address.controllerId, await this.#options.ask(address, signal));
    } catch (error) {
      signal.throwIfAborted();
      this.#options.logger.debug({ error, node }, "could not get a controller's supported feature levels");
      return [{ node, features: undefined }];
    }
  }
}

function nodesAt(controllerId: number, { features, watchers }: SupportedLevels): readonly NodeFeatures[] {
  const node = `controller ${controllerId}`;
  return [
    { node, features },
    ...watchers.map((each) => ({ node: `${each.watcher} (at ${node})`, features: each.features })),
  ];
}
