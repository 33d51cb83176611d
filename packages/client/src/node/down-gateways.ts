/**
 * Lets a client leave a frozen or disconnected gateway before its keepalive expires. Silence alone is not enough, because a busy
 * gateway or a slow link is silent too, and leaving makes the outcome of open calls unknown. Another gateway must also report that
 * the cluster has fenced every broker on the silent one's machine.
 */
import { MetadataService } from '@fleetmq/gen/client/metadata';
import { type BrokerMetadata, BrokerState } from '@fleetmq/gen/common/metadata';
import type { ChannelPool } from '../rpc/channel.ts';
import type { Entrance } from '../rpc/metadata.ts';

const askTimeoutMs = 500;

export class DownGateways {
  #channels: Pick<ChannelPool, 'channel'> | undefined;
  readonly #gateways: Pick<Entrance, 'urls'>;
  #turn = 0;

  constructor(gateways: Pick<Entrance, 'urls'>) {
    this.#gateways = gateways;
  }

  /** The channels must carry the client's credentials. */
  use(channels: Pick<ChannelPool, 'channel'>): void {
    this.#channels = channels;
  }

  /** Asks the next of the other gateways about the machine with these names and addresses. Never rejects. */
  async isDown(hosts: readonly string[]): Promise<boolean> {
    const others = this.#gateways.urls.filter((url) => !hosts.includes(new URL(url).hostname));
    const url = others[this.#turn++ % others.length];
    if (url === undefined || this.#channels === undefined) return false;
    try {
      const { getBrokerList } = MetadataService.method;
      const { brokers } = await this.#channels.channel(url).unary(getBrokerList, {}, { timeoutMs: askTimeoutMs });
      return areFenced(brokers, hosts);
    } catch {
      return false; // The keepalive still applies.
    }
  }
}

function areFenced(brokers: readonly BrokerMetadata[], hosts: readonly string[]): boolean {
  const local = brokers.filter(({ endpoints }) => endpoints.some(({ host }) => hosts.includes(host)));
  return local.length > 0 && local.every(({ state }) => state === BrokerState.FENCED);
}
