/**
 * Establishes the cluster ID. The first leader that finds none picks a random one and commits it to the log. Each node
 * then writes it to its data directory, so that the directory can never serve another cluster. Nothing may register
 * until the log has the ID.
 */
import { supportedFeatures } from '@fleetmq/metadata';
import { DomainError, isDomainError, type Logger, type Random, randomId } from '@fleetmq/shared';
import type { LeadershipState } from '../raft/leadership.ts';
import type { Proposals } from '../raft/propose.ts';

export interface ClusterNameOptions {
  /** Empty while the log has none. */
  readonly clusterId: () => string;
  /** What the data folder belongs to; undefined while it is new. */
  readonly boundTo: () => string | undefined;
  readonly bind: (clusterId: string) => Promise<void>;
  readonly proposals: Pick<Proposals, 'propose'>;
  readonly leadership: LeadershipState;
  readonly random: Random;
  readonly logger: Logger;
  /** The log and the folder are of different clusters, or the folder cannot be written. */
  readonly onFatal: (error: unknown) => void;
}

export class ClusterName {
  readonly #options: ClusterNameOptions;
  #isNaming = false;
  #binding: Promise<void> | undefined;

  constructor(options: ClusterNameOptions) {
    this.#options = options;
    options.leadership.addListener(() => this.#nameIfNobodyDid());
  }

  /** What this node knows: the log's, else the folder's, else empty. */
  get known(): string {
    return this.#options.clusterId() || (this.#options.boundTo() ?? '');
  }

  /** The id, for a caller that believes to belong to `claimed` (empty: to none yet). NOT_AVAILABLE, WRONG_CLUSTER. */
  require(claimed: string): string {
    this.#options.leadership.requireReady();
    const clusterId = this.#options.clusterId();
    if (clusterId === '') {
      // This leader's first try may have failed, on a full disk.
      this.#nameIfNobodyDid();
      throw new DomainError('NOT_AVAILABLE', 'the cluster has no ID yet: the quorum is still forming', {
        retryAfterMs: 100,
      });
    }
    this.refuseOther(claimed);
    return clusterId;
  }

  /** WRONG_CLUSTER for a caller of another cluster. It may know none yet, and so may this node. */
  refuseOther(claimed: string): void {
    const { known } = this;
    if (claimed === '' || known === '' || claimed === known) return;
    throw new DomainError(
      'WRONG_CLUSTER',
      `this controller belongs to cluster ${known}, not ${claimed}: the address is wrong, or the controllers have lost their data directories and formed a new cluster`,
    );
  }

  /** To be called at the start, and when the metadata's cluster values have changed. */
  check(): void {
    const clusterId = this.#options.clusterId();
    if (clusterId === '' || clusterId === this.#options.boundTo() || this.#binding !== undefined) return;
    this.#binding = this.#options.bind(clusterId).catch(this.#options.onFatal);
  }

  /** Waits for a write of the folder that is under way. */
  async settled(): Promise<void> {
    await this.#binding;
  }

  #nameIfNobodyDid(): void {
    const { leadership, clusterId } = this.#options;
    if (leadership.isReady && clusterId() === '' && !this.#isNaming) void this.#name();
  }

  async #name(): Promise<void> {
    this.#isNaming = true;
    try {
      const clusterId = this.#options.boundTo() ?? randomId(this.#options.random);
      const firstProducerId = firstProducerIdOf(clusterId);
      const features = supportedFeatures;
      await this.#options.proposals.propose({ kind: 'set-cluster-id', clusterId, features, firstProducerId });
      this.#options.logger.info({ clusterId }, 'cluster ID assigned');
    } catch (error) {
      if (!isDomainError(error)) throw error;
      // Another leader was faster, this one leads no more, or it will be asked again.
      this.#options.logger.info({ error }, 'this node did not assign the cluster ID');
    } finally {
      this.#isNaming = false;
    }
  }
}

/**
 * As random as the cluster's id, below 2^48. A producer may outlive its cluster and go on in one that was made anew under the address: if somebody had its
 * producer id there, the records of one would be taken for repetitions of the other's.
 */
function firstProducerIdOf(clusterId: string): bigint {
  return BigInt(`0x${clusterId.slice(0, 12)}`) || 1n;
}
