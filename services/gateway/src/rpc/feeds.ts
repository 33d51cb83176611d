/** FeedService: runs a page's subscriptions and waits for jobs on one stream. */

import { ConsumerService } from '@fleetmq/gen/client/consumer';
import { FeedService } from '@fleetmq/gen/client/feeds';
import { KeyService } from '@fleetmq/gen/client/keys';
import { QueueService } from '@fleetmq/gen/client/queue';
import { createCallEnvironment, type RawContext, type RawRoute, type ServiceRoutes, serviceRoutes } from '@fleetmq/rpc';
import { FeedStream } from '../shell/feeds/feed-stream.ts';
import { feedOverheadBytes } from '../shell/feeds/responses.ts';
import type { GatewayNode } from '../shell/node.ts';
import { readOpenFeeds } from '../wire/feeds.ts';

/** `guarded` must be behind the gate already, because nothing else authorizes the calls on the stream. */
export function feedRoutes(node: GatewayNode, guarded: readonly ServiceRoutes[]): ServiceRoutes {
  const { ports, config, conditions } = node;
  const all = guarded.flatMap(({ raw }) => raw);
  const routeOf = (wanted: RawRoute['method']): RawRoute => all.find(({ method }) => method === wanted) as RawRoute;
  const routes = {
    subscribe: routeOf(ConsumerService.method.subscribe),
    subscribeKeys: routeOf(KeyService.method.subscribeKeys),
    awaitJobs: routeOf(QueueService.method.awaitJobs),
  };
  const limits = { writeMaxBytes: config.limits['message-bytes'] - feedOverheadBytes };
  const environment = createCallEnvironment(
    { limits, logger: ports.logger, onLimit: (error) => conditions.noteRefusal(error) },
    ports,
  );
  const openFeeds = (request: Uint8Array, context: RawContext) =>
    new FeedStream(routes, environment, node.budgets, context, readOpenFeeds(request)).serve();
  return serviceRoutes(FeedService, { openFeeds }, {});
}
