/** KeyService: reads of some keys, from the feeds that all callers share and from the brokers' indexes. */

import { KeyService } from '@fleetmq/gen/client/keys';
import { type RawContext, type ServiceRoutes, serviceRoutes } from '@fleetmq/rpc';
import { heldAnswer, heldAnswers } from '../shell/answers.ts';
import { findLast, readHistory } from '../shell/keys/history.ts';
import { admitKeyRead } from '../shell/keys/key-calls.ts';
import { KeySubscription } from '../shell/keys/key-subscription.ts';
import type { GatewayNode } from '../shell/node.ts';
import { fetchBounds } from '../wire/fetch.ts';
import { encodeHistory, encodeLast, readFindLast, readHistoryRequest, readSubscribeKeys } from '../wire/keys.ts';

export function keyRoutes(node: GatewayNode): ServiceRoutes {
  const { answers, upstreams, keys, config } = node;
  return serviceRoutes(
    KeyService,
    {
      subscribeKeys: (request: Uint8Array, context: RawContext) =>
        heldAnswers(
          answers,
          context,
          async () => new KeySubscription(keys, await admitKeyRead(node, readSubscribeKeys(request), context)),
          (ms, signal) => upstreams.pause(ms, signal),
        ),
      async findLast(request: Uint8Array, context: RawContext) {
        const call = await admitKeyRead(node, readFindLast(request), context);
        return encodeLast(await findLast(keys, call, config.keys['search-records']));
      },
      history: (request: Uint8Array, context: RawContext) =>
        heldAnswer(answers, context, fetchBounds, async ({ bytesMax }) => {
          const call = await admitKeyRead(node, readHistoryRequest(request), context);
          return encodeHistory(await readHistory(keys, call, Math.min(bytesMax, fetchBounds.bytesDefault)));
        }),
    },
    {},
  );
}
