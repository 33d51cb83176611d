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
  /** Empty until the log has a cluster ID. */
  readonly clusterId: () => string;
  /** The cluster that the data directory belongs to, or undefined if the directory is new. */
  readonly boundTo: () => string | undefined;
  readonly bind: (clusterId: string) => Promise<void>;
  readonly proposals: Pick<Proposals, 'propose'>;
  readonly leadership: LeadershipState;
  readonly random: Random;
  readonly logger: Logger;
  /** Called if the log and the data directory belong to different clusters, or the directory cannot be written. */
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

  /** The cluster ID from the log, or else from the data directory. Empty if neither has one. */
  get known(): string {
    return this.#options.clusterId() || (this.#options.boundTo() ?? '');
  }

  /**
   * Returns the cluster ID to a caller that claims to belong to `claimed`, which is empty if the caller has no cluster
   * yet. Throws NOT_LEADER, NOT_AVAILABLE or WRONG_CLUSTER.
   */
  require(claimed: string): string {
    this.#options.leadership.requireReady();
    const clusterId = this.#options.clusterId();
    if (clusterId === '') {
      // This leader's first attempt may have failed, for example on a full disk.
      this.#nameIfNobodyDid();
      throw new DomainError('NOT_AVAILABLE', 'the cluster has no ID yet: the quorum is still forming', {
        retryAfterMs: 100,
      });
    }
    this.refuseOther(claimed);
    return clusterId;
  }

  /** Throws WRONG_CLUSTER for a caller from another cluster. Passes if either side has no cluster ID yet. */
  refuseOther(claimed: string): void {
    const { known } = this;
    if (claimed === '' || known === '' || claimed === known) return;
    throw new DomainError(
      'WRONG_CLUSTER',
      `this controller belongs to cluster ${known}, not ${claimed}: the address is wrong, or the controllers have lost their data directories and formed a new cluster`,
    );
  }

  /** Call this at startup and whenever the cluster-wide metadata changes. */
  check(): void {
    const clusterId = this.#options.clusterId();
    if (clusterId === '' || clusterId === this.#options.boundTo() || this.#binding !== undefined) return;
    this.#binding = this.#options.bind(clusterId).catch(this.#options.onFatal);
  }

  /** Waits for any in-flight write to the data directory. */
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
      // Another leader won, this node lost leadership, or a later request will trigger a retry.
      this.#options.logger.info({ error }, 'this node did not assign the cluster ID');
    } finally {
      this.#isNaming = false;
    }
  }
}

/**
 * Derives a random value below 2^48 from the cluster ID. A producer may outlive its cluster and continue in a new one
 * at the same address. If another producer had the same ID there, the records of one would be taken for duplicates of
 * the other's.
 */
function firstProducerIdOf(clusterId: string): bigint {
  return BigInt(`0x${clusterId.slice(0, 12)}`) || 1n;
}
