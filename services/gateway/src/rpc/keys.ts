/** KeyService: reads of some keys, from the feeds that all callers share and from the brokers' indexes. */

import { KeyService } from '@fleetmq/gen/client/keys';
import { type RawContext, type ServiceRoutes, serviceRoutes } from '@fleetmq/rpc';
import { isThrottled } from '@fleetmq/security/gate';
import { findLast, readHistory } from '../shell/keys/history.ts';
import { admitKeyRead, type KeyCall } from '../shell/keys/key-calls.ts';
import type { KeyFeeds } from '../shell/keys/key-feeds.ts';
import { KeySubscription } from '../shell/keys/key-subscription.ts';
import type { GatewayNode } from '../shell/node.ts';
import { type ResponseSource, streamOf } from '../shell/response-source.ts';
import { fetchBounds } from '../wire/fetch.ts';
import {
  encodeHistory,
  encodeKeyUpdate,
  encodeLast,
  type KeySubscriptionRequest,
  readFindLast,
  readHistoryRequest,
  readSubscribeKeys,
} from '../wire/keys.ts';
import { assertFrameFits } from '../wire/oversized-result.ts';

export function keyRoutes(node: GatewayNode): ServiceRoutes {
  const { budgets, keys, config } = node;
  const messageBytesMax = config.limits['message-bytes'];
  return serviceRoutes(
    KeyService,
    {
      subscribeKeys: (request: Uint8Array, context: RawContext) =>
        streamOf(async () =>
          responsesOf(keys, await admitKeyRead(node, readSubscribeKeys(request), context), messageBytesMax),
        ),
      async findLast(request: Uint8Array, context: RawContext) {
        const call = await admitKeyRead(node, readFindLast(request), context);
        return encodeLast(await findLast(keys, call));
      },
      async history(request: Uint8Array, context: RawContext) {
        const call = await admitKeyRead(node, readHistoryRequest(request), context);
        const page = await readHistory(keys, call, budgets.pageBytesFor(context, fetchBounds));
        for (const { partition, record } of page.records)
          assertFrameFits({ topic: page.topic.name, partition }, record.encoded, messageBytesMax);
        return encodeHistory(page);
      },
    },
    {},
  );
}

function responsesOf(keys: KeyFeeds, call: KeyCall<KeySubscriptionRequest>, messageBytesMax: number): ResponseSource {
  const subscription = new KeySubscription(keys, call);
  return {
    async next() {
      if (isThrottled(call.context) && !subscription.isOver) return [];
      const update = await subscription.next();
      if (update === undefined) return undefined;
      for (const each of update.partitions) {
        if ('failure' in each) continue;
        for (const frame of each.records) assertFrameFits(each.log, frame, messageBytesMax);
      }
      return encodeKeyUpdate(update);
    },
    [Symbol.dispose]: () => subscription[Symbol.dispose](),
  };
}
