/**
 * A gateway without its listener: its copy of the metadata, its connections to brokers and controllers, and its
 * response memory, built on ports. It stores nothing on disk, so dropping one at any point is equivalent to killing it.
 */

import { RefusedTopics } from '@fleetmq/metadata';
import {
  authorityOf,
  type ControllerAddress,
  ControllerCalls,
  LatestMetadata,
  MetadataWatch,
  type MetadataWatchOptions,
  parseControllers,
} from '@fleetmq/metadata/link';
import type { Evaluator } from '@fleetmq/query';
import type { LaneTransport } from '@fleetmq/rpc';
import type { SchemaChecker } from '@fleetmq/schema/jobs';
import { type ClientAccess, type ClientAccessDeps, createClientAccess } from '@fleetmq/security/gate';
import type { BufferPool, Checksum, Clock, Logger, Random, Timers } from '@fleetmq/shared';
import { Conditions, LimitLog, MemoryBudget, nearCapacity } from '@fleetmq/shared';
import type { OnWrite } from '@fleetmq/shared/node';
import type { GatewayConfig } from '../config.ts';
import { callsOf } from '../domain/call-shares.ts';
import { Budgets } from './budgets.ts';
import { ConditionReporter } from './conditions/reporter.ts';
import { CallShare } from './end-users/call-share.ts';
import { EndUserJobs } from './end-users/jobs.ts';
import { Followers } from './follow/followers.ts';
import { KeyFeeds } from './keys/key-feeds.ts';
import { Loads } from './load/loads.ts';
import { ProduceMultiplexer } from './produce/produce-multiplexer.ts';
import { Queries } from './query/queries.ts';
import { Memberships } from './rooms/memberships.ts';
import { Reachability } from './routing/reachability.ts';
import { Upstreams } from './routing/upstreams.ts';
import { SharedUpstreams } from './subscribe/shared-upstream.ts';
import { RecentMessages } from './watch/recent-messages.ts';
import { Rooms } from './watch/rooms.ts';

export interface GatewayNodePorts extends Pick<ClientAccessDeps, 'deriveCredential'> {
  readonly clock: Clock;
  readonly timers: Timers;
  readonly random: Random;
  /** See `ServiceContext`. */
  readonly localControllerId?: (() => number) | undefined;
  readonly checksum: Checksum;
  readonly logger: Logger;
  /** Evaluates the expressions of queries and loads. */
  readonly evaluator: Evaluator;
  readonly schemaChecker?: SchemaChecker | undefined;
  /**
   * Returns the transport for calls to the broker or controller at `http://host:port`. It is called again for each
   * operation.
   */
  readonly transportAt: (url: string) => LaneTransport;
  /** Like `transportAt`, but for subscriptions, whose responses wait in small buffers. */
  readonly subscriptionTransportAt: (url: string) => LaneTransport;
  /** The pool in which these transports assemble large responses. By default, they allocate their own memory. */
  readonly buffers?: BufferPool | undefined;
  /** Runs a function after the event loop has polled for I/O. Default: a timer of 0 ms. */
  readonly later?: (run: () => void) => void;
  /** Receives the final result of each write, for the metrics. */
  readonly onWrite?: OnWrite | undefined;
  /** See MetadataWatchOptions. */
  readonly onOtherCluster?: MetadataWatchOptions['onOtherCluster'];
  readonly onSecuredData?: MetadataWatchOptions['onSecuredData'];
  /** By default, the node creates its own. */
  readonly conditions?: Conditions | undefined;
  /** See ServiceContext. */
  readonly assertWritable?: (() => void) | undefined;
  /** See ServiceContext. */
  readonly memoryBudget?: MemoryBudget | undefined;
}

/** Everything that the calls of a gateway need. */
export interface GatewayNode extends ClientAccess, AsyncDisposable {
  readonly config: GatewayConfig;
  readonly ports: GatewayNodePorts;
  readonly watch: MetadataWatch;
  readonly calls: ControllerCalls;
  readonly latest: LatestMetadata;
  readonly upstreams: Upstreams;
  readonly reachability: Reachability;
  readonly sharedUpstreams: SharedUpstreams;
  readonly multiplexer: ProduceMultiplexer;
  readonly budgets: Budgets;
  readonly memoryBudget: MemoryBudget;
  readonly limitLog: LimitLog;
  readonly conditions: Conditions;
  readonly reporter: ConditionReporter;
  readonly queries: Queries;
  readonly followers: Followers;
  readonly keys: KeyFeeds;
  readonly memberships: Memberships;
  readonly recentMessages: RecentMessages;
  readonly rooms: Rooms;
  readonly endUserWrites: CallShare;
  readonly endUserJobs: EndUserJobs;
  readonly loads: Loads;
  readonly refusedTopics: RefusedTopics;
  /** Starts watching the metadata. Call it once. */
  start(): void;
  /** Resolves when the first metadata has arrived. Rejects with the signal's reason if the signal aborts. */
  whenReady(signal: AbortSignal): Promise<void>;
}

/** The node sends nothing until `start` is called. */
export function createGatewayNode(config: GatewayConfig, ports: GatewayNodePorts): GatewayNode {
  const { clock, timers, random, logger, memoryBudget = new MemoryBudget() } = ports;
  const { watch, calls, latest } = linkControllers(config, ports);
  const { gate, logins } = createClientAccess({
    ...ports,
    settings: config.security,
    watch,
    calls,
    latest,
    servesEndUsers: true,
    trustedProxies: config.listen.client['trusted-proxies'],
  });
  const { conditions = new Conditions('gateway starting', ports) } = ports;
  conditions.watch(() => watch.findings(conditions.node));
  const sampling = conditions.sample(timers);
  const reporter = new ConditionReporter({ ...ports, conditions, watch });
  const limitLog = new LimitLog(logger, clock, conditions);
  const budgets = new Budgets({ limits: config.limits, clock, timers, limitLog, memoryBudget });
  const upstreams = new Upstreams({ ...ports, watch, latest, batchBudget: budgets.batches });
  const { later = (run) => timers.after(0, run) } = ports;
  const followers = new Followers(upstreams, logger);
  const keys = new KeyFeeds({ upstreams, followers, logger, limitLog, memoryBudget, config, later });
  const memberships = new Memberships({ keys, logger, limitLog, config });
  const recentMessages = new RecentMessages(timers);
  const rooms = new Rooms({ ...ports, upstreams, keys, recentMessages, conditions });
  const loads = new Loads({ ...ports, upstreams, limitLog, memoryBudget, settings: config.load });
  const multiplexer = new ProduceMultiplexer(upstreams);
  const queries = new Queries({ ...ports, config, upstreams, watch, gate, limitLog, memoryBudget });
  watchQueries(conditions, queries, config.query.concurrent);
  return {
    config,
    ports,
    watch,
    calls,
    latest,
    gate,
    logins,
    budgets,
    memoryBudget,
    limitLog,
    conditions,
    reporter,
    upstreams,
    reachability: new Reachability(upstreams, calls),
    queries,
    multiplexer,
    sharedUpstreams: new SharedUpstreams({ upstreams, limitLog, config, later }),
    followers,
    keys,
    memberships,
    recentMessages,
    rooms,
    endUserWrites: new CallShare(upstreams, limitLog, callsOf('endUserWrites', config.limits)),
    endUserJobs: new EndUserJobs({ upstreams, random, limitLog }, config.limits),
    loads,
    refusedTopics: trackRefusedTopics(watch),
    start: () => watch.start(),
    whenReady: (signal) => watch.waitForVersion(1, signal),
    async [Symbol.asyncDispose]() {
      const closingRooms = rooms[Symbol.asyncDispose]();
      upstreams.stop();
      sampling[Symbol.dispose]();
      memberships[Symbol.dispose]();
      keys[Symbol.dispose]();
      recentMessages[Symbol.dispose]();
      loads[Symbol.dispose]();
      multiplexer[Symbol.dispose]();
      gate[Symbol.dispose]();
      await Promise.all([closingRooms, reporter.stop(), watch.stop()]);
    },
  };
}

function watchQueries(conditions: Conditions, queries: Queries, max: number): void {
  const capacity = { max, what: 'open queries', setting: 'query.concurrent' };
  conditions.watch(() => nearCapacity(conditions.node, { ...capacity, used: queries.count }));
}

function trackRefusedTopics(watch: MetadataWatch): RefusedTopics {
  const refusedTopics = new RefusedTopics();
  watch.onChange((events) => {
    for (const event of events) if (event.kind === 'topic-changed') refusedTopics.forget(event.topic.name);
  });
  return refusedTopics;
}

function linkControllers(
  config: GatewayConfig,
  ports: GatewayNodePorts,
): Pick<GatewayNode, 'watch' | 'calls' | 'latest'> {
  const { clock, timers, random, logger, transportAt, onOtherCluster, onSecuredData, localControllerId } = ports;
  const controllers = parseControllers(config.controllers);
  const transportOf = (address: ControllerAddress) => transportAt(`http://${authorityOf(address)}`);
  const toControllers = { controllers, transportOf, clock, timers, random, logger, localControllerId };
  const watch = new MetadataWatch({
    ...toControllers,
    watcher: 'gateway',
    servesClients: true,
    onOtherCluster,
    isOpen: config.security.mode === 'open',
    onSecuredData,
  });
  const calls = new ControllerCalls({
    ...toControllers,
    known: () => watch.controllers,
    leaderId: () => watch.leaderId,
    foreignError: (address) => watch.foreignError(address),
  });
  watch.onNewLeader((leaderId) => calls.redirect(leaderId));
  const latest = new LatestMetadata({ watch, calls, clock, timers, logger });
  return { watch, calls, latest };
}
