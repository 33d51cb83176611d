/**
 * Finds the queues with a prefix. A listing can be long, so it is repeated only when the version of the cluster's metadata has
 * changed, which covers new queues and ACLs, and now and then in case a lagging broker has answered it.
 */
import { MetadataService } from '@fleetmq/gen/client/metadata';
import { QueueService } from '@fleetmq/gen/client/queue';
import type { ProducerDeps } from '../../producer/deps.ts';
import { checkBody } from '../../rpc/errors.ts';

const relistMs = 10_000;

export class QueueFinder {
  readonly #prefix: string;
  readonly #deps: Pick<ProducerDeps, 'metadata' | 'clientId'>;
  #version: bigint | undefined;
  #relistAtMs = Number.NEGATIVE_INFINITY;

  constructor(prefix: string, deps: Pick<ProducerDeps, 'metadata' | 'clientId'>) {
    this.#prefix = prefix;
    this.#deps = deps;
  }

  /** Makes the next call of `find` list the queues. */
  invalidate(): void {
    this.#version = undefined;
  }

  /** Returns the names that the caller may describe, or undefined if they have not changed. */
  async find(signal: AbortSignal): Promise<string[] | undefined> {
    const { metadata, clientId } = this.#deps;
    const { clock } = metadata.ports;
    const { metadataVersion } = await metadata.call({ signal }, async (channel, call) =>
      checkBody(await channel.unary(MetadataService.method.getClusterMetadata, { clientId }, call), 'find queues'),
    );
    if (metadataVersion === this.#version && clock.monotonicMs() < this.#relistAtMs) return undefined;
    this.#version = metadataVersion;
    this.#relistAtMs = Number.NEGATIVE_INFINITY;
    const { queues } = await metadata.call({ signal }, async (channel, call) =>
      checkBody(await channel.unary(QueueService.method.listQueues, { clientId }, call), 'list queues'),
    );
    this.#relistAtMs = clock.monotonicMs() + relistMs;
    return queues.filter((name) => name.startsWith(this.#prefix));
  }
}
