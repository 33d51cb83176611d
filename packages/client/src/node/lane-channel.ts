/** A Channel over the lane's transport: typed calls go through Connect, and hot ones as raw bytes. */
import { QueueService } from '@fleetmq/gen/client/queue';
import { type LaneTransport, localAddressHeader } from '@fleetmq/rpc/client';
import { type CallCredentials, type Channel, headersOf } from '../rpc/channel.ts';
import { createConnectChannel } from '../rpc/connect-channel.ts';
import { toClientError } from '../rpc/errors.ts';

const { pollJobs, pollQueues } = QueueService.method;

/**
 * Looks up the transport for each call, because a pool closes idle ones. `subscriptions` carries the server streams.
 */
export function laneChannel(baseUrl: string, transport: () => LaneTransport, subscriptions = transport): Channel {
  return {
    address: baseUrl,
    unary: (method, request, call) => createConnectChannel(baseUrl, transport()).unary(method, request, call),
    async rawUnary(method, request, call) {
      try {
        const lane = transport();
        const isPoll = method === pollJobs || method === pollQueues;
        return await lane.rawUnary(method, request, withHeaders(call, isPoll ? lane.localAddress : undefined));
      } catch (thrown) {
        throw toClientError(thrown);
      }
    },
    async *rawServerStream(method, request, call) {
      try {
        yield* subscriptions().rawServerStream(method, request, withHeaders(call));
      } catch (thrown) {
        throw toClientError(thrown);
      }
    },
    rawBidi: (method, call) => transport().rawBidi(method, withHeaders(call)),
    hasRoomForBidi: () => transport().hasRoomForStream ?? true,
  };
}

function withHeaders<Call extends CallCredentials>(call: Call, localAddress?: string): Call {
  const headers = headersOf(call);
  if (localAddress !== undefined) return { ...call, headers: { ...headers, [localAddressHeader]: localAddress } };
  return headers === undefined ? call : { ...call, headers };
}
