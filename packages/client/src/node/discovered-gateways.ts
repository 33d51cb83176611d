/**
 * The gateways of a Node client: those that it was given, and then those of the cluster's current servers.
 *
 * By default the client follows the servers only if it was given the address of one of them. With any other address it goes
 * through a proxy or a tunnel, so the servers' own addresses may be unreachable, or lead to other machines.
 */
import { clearTimeout, setTimeout } from 'node:timers';
import { type GetClusterMetadataResponse, MetadataService } from '@fleetmq/gen/client/metadata';
import { isDomainError } from '@fleetmq/shared';
import type { Interceptor } from '../rpc/interceptor.ts';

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
  #isFollowing = false;

  constructor(given: readonly string[]) {
    this.#given = given;
    this.urls = given;
  }

  /** Starts to follow once the response to a call that the client makes anyway, such as a ping, lists a given address. */
  watch(source: () => Source): Interceptor {
    const note = ({ gateways }: GetClusterMetadataResponse): void => {
      if (this.#isFollowing || !this.#urlsOf(gateways).some((url) => this.#given.includes(url))) return;
      this.#learn(gateways);
      this.#followLater(source());
    };
    return {
      unary: (next) => (request) => {
        if (request.method !== MetadataService.method.getClusterMetadata) return next(request);
        return next(request).then((response) => {
          note(response as GetClusterMetadataResponse);
          return response;
        });
      },
    };
  }

  /** Asks now, and then regularly until `stop`. After a failure, the known gateways stay. */
  async follow(source: Source): Promise<void> {
    try {
      this.#learn((await source.clusterMetadata()).gateways);
    } catch (error) {
      if (!isDomainError(error)) throw error;
    }
    this.#followLater(source);
  }

  stop(): void {
    this.#isStopped = true;
    clearTimeout(this.#timer);
  }

  #followLater(source: Source): void {
    this.#isFollowing = true;
    if (!this.#isStopped) this.#timer = setTimeout(() => void this.follow(source), refreshMs).unref();
  }

  #learn(addresses: readonly string[]): void {
    const urls = [...new Set([...this.#given, ...this.#urlsOf(addresses)])];
    if (urls.join() !== this.urls.join()) this.urls = urls;
  }

  /** The scheme never comes from the cluster, so no response can turn TLS off. */
  #urlsOf(addresses: readonly string[]): string[] {
    const scheme = this.#given.some((url) => url.startsWith('https:')) ? 'https' : 'http';
    return addresses.map((address) => `${scheme}://${address}`);
  }
}
