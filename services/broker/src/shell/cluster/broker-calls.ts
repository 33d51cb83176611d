/** Calls the leaders of given partitions, including this broker, on their internal listeners. */
import type { DescMessage, DescMethodUnary, MessageInitShape, MessageShape } from '@bufbuild/protobuf';
import { endpointOf, type MetadataImage } from '@fleetmq/metadata';
import { authorityOf } from '@fleetmq/metadata/link';
import type { LaneTransport } from '@fleetmq/rpc';
import { type BrokerId, DomainError, type TopicId } from '@fleetmq/shared';

export class BrokerCalls {
  readonly image: MetadataImage;
  readonly #transportAt: (url: string) => LaneTransport;
  readonly #stopping: AbortSignal;

  /** `stopping` aborts all calls. */
  constructor(image: MetadataImage, transportAt: (url: string) => LaneTransport, stopping: AbortSignal) {
    this.image = image;
    this.#transportAt = transportAt;
    this.#stopping = stopping;
  }

  /** Throws PARTITION_NOT_FOUND, or NOT_AVAILABLE while the partition has no leader. */
  leaderOf(topicId: TopicId, partition: number): BrokerId {
    const found = this.image.partition(topicId, partition);
    if (found === undefined) {
      throw new DomainError('PARTITION_NOT_FOUND', `partition ${partition} of topic ${topicId} does not exist`);
    }
    if (found.leaderId !== 0) return found.leaderId as BrokerId;
    throw new DomainError('NOT_AVAILABLE', `partition ${partition} of topic ${topicId} has no leader`);
  }

  /** Rejects with the broker's error, or with NOT_AVAILABLE or TIMEOUT if the broker is unreachable. */
  async call<Input extends DescMessage, Output extends DescMessage>(
    brokerId: BrokerId,
    method: DescMethodUnary<Input, Output>,
    request: MessageInitShape<Input>,
    timeoutMs: number,
  ): Promise<MessageShape<Output>> {
    const broker = this.image.broker(brokerId);
    const endpoint = broker && endpointOf(broker, 'internal');
    if (endpoint === undefined) throw new DomainError('NOT_AVAILABLE', `the address of broker ${brokerId} is unknown`);
    const transport = this.#transportAt(`http://${authorityOf(endpoint)}`);
    const { message } = await transport.unary(method, this.#stopping, timeoutMs, undefined, request);
    return message;
  }
}
