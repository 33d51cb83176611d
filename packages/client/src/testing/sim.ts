/**
 * The Node client for the simulator, over the caller's ports and transports. Its codecs run only on the calling thread,
 * because nothing may settle outside virtual time. This file also exports the classes that mutants patch. Only
 * `@fleetmq/simulator` should import it.
 */
import type { Codecs } from '@fleetmq/record';
import { nodeCodecs } from '@fleetmq/record/codecs/node';
import type { LaneTransport } from '@fleetmq/rpc/client';
import type { Checksum } from '@fleetmq/shared';
import { Client } from '../client.ts';
import type { ClientOptions } from '../client-options.ts';
import { laneChannel } from '../node/lane-channel.ts';
import type { ProducerPorts } from '../producer/deps.ts';
import { type Channel, type ChannelPool, createChannelPool } from '../rpc/channel.ts';
import { CoordinatorCalls } from '../rpc/coordinator.ts';
import { handlersOf, intercept } from '../rpc/interceptor.ts';
import { type Entrance, Metadata } from '../rpc/metadata.ts';
import { StreamSharing } from '../rpc/stream-sharing.ts';
import { allParts } from './all-parts.ts';

export interface SimClientParts {
  readonly entrance: Entrance;
  /** Returns the transport to the server at `http://host:port`. It is called for every RPC. */
  readonly transportAt: (url: string) => LaneTransport;
  readonly checksum: Checksum;
  readonly ports: ProducerPorts;
  /** Puts all feeds on one stream, as the web client does. */
  readonly sharesStream?: boolean;
}

const codecs: Codecs = new Map([...nodeCodecs].map(([id, { background: _, ...codec }]) => [id, codec]));

/** Nothing is sent before the first call. */
export function createSimClient(options: ClientOptions, parts: SimClientParts): Client {
  const { entrance, checksum, sharesStream } = parts;
  const ports = sharesStream ? { ...parts.ports, sharesStream: () => true } : parts.ports;
  const pool = poolOf(parts);
  const later = (run: () => void): void => void ports.timers.after(0, run);
  return new Client(options, { entrance, pool, codecs, checksum, later, ports, parts: allParts });
}

/** Creates the client's coordinator calls for one group, for members that the simulator drives directly. */
export function createSimCoordinatorCalls(clientId: string, parts: Omit<SimClientParts, 'checksum'>): CoordinatorCalls {
  const { entrance, ports } = parts;
  return new CoordinatorCalls(new Metadata({ entrance, ports, clientId, pool: poolOf(parts), timeoutMs: 10_000 }));
}

function poolOf({ transportAt, ports, sharesStream }: Omit<SimClientParts, 'checksum'>): ChannelPool {
  return createChannelPool((baseUrl) => {
    const channel = laneChannel(baseUrl, () => transportAt(baseUrl));
    return sharesStream ? withSharedStream(channel, ports) : channel;
  });
}

function withSharedStream(channel: Channel, ports: ProducerPorts): Channel {
  const { stream } = handlersOf(channel);
  const sharing = new StreamSharing(channel, {
    ports,
    // Unlike `fetch`, the lane does not report the bytes that arrive.
    async *open(request) {
      for await (const message of stream(request)) {
        request.call.onData?.(message.length);
        yield message;
      }
    },
    isCrowded: () => false,
    isLoading: () => false,
  });
  return intercept(channel, sharing.interceptor);
}

export { ReceiveBuffer } from '../consumer/buffer.ts';
export { PartitionProgress } from '../consumer/progress.ts';
export type { ProducerPorts as ClientPorts } from '../producer/deps.ts';
export { PartitionQueue } from '../producer/partition-queue.ts';
export { RequestDispatcher, RequestDispatcher as Carrier } from '../producer/request-dispatcher.ts';
export { Sender } from '../producer/sender.ts';
export { InFlightWindow } from '../producer/window.ts';
export { JobProgress } from '../queues/job-progress.ts';
export type { CoordinatorCalls } from '../rpc/coordinator.ts';
export { checkBody } from '../rpc/errors.ts';
export { Metadata } from '../rpc/metadata.ts';
export { LazyAbortController } from '../rpc/signals.ts';
