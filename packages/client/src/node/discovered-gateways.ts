/** The gateways of a client with `discoverGateways`: those that it was given, and then those of the cluster's current servers. */
import { clearTimeout, setTimeout } from 'node:timers';
import { isDomainError } from '@fleetmq/shared';

interface Source {
  clusterMetadata(): Promise<{ readonly gateways: readonly string[] }>;
}

const refreshMs = 10_000;

export class DiscoveredGateways {
  readonly kind = 'gateway';
  /** It is replaced only when it changes. */
  urls: readonly string[];
  readonly #given: readonly string[];
  #timer: NodeJS.Timeout | undefined;
  #isStopped = false;

  constructor(given: readonly string[]) {
    this.#given = given;
    this.urls = given;
  }

  /** Asks now, and then regularly until `stop`. After a failure, the known gateways stay. */
  async follow(source: Source): Promise<void> {
    try {
      this.#learn((await source.clusterMetadata()).gateways);
    } catch (error) {
      if (!isDomainError(error)) throw error;
    }
    if (!this.#isStopped) this.#timer = setTimeout(() => void this.follow(source), refreshMs).unref();
  }

  stop(): void {
    this.#isStopped = true;
    clearTimeout(this.#timer);
  }

  /** The scheme never comes from the cluster, so no response can turn TLS off. */
  #learn(addresses: readonly string[]): void {
    const scheme = this.#given.some((url) => url.startsWith('https:')) ? 'https' : 'http';
    const urls = [...new Set([...this.#given, ...addresses.map((address) => `${scheme}://${address}`)])];
    if (urls.join() !== this.urls.join()) this.urls = urls;
  }
}
