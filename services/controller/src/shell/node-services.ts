/** Wires up the services that a node offers to brokers, gateways and operators on top of its consensus layer. */

import { createClient } from '@connectrpc/connect';
import { ControllerRaftService } from '@fleetmq/gen/controller/raft';
import { apiVersion, type MetadataImage } from '@fleetmq/metadata';
import { readPasswordFile } from '@fleetmq/security/login';
import type { LogIndex } from '@fleetmq/shared';
import { defaultPlanLimits } from '../domain/planning/plan.ts';
import { BrokerRemoval } from './metadata/broker-removal.ts';
import { BrokerSessions } from './metadata/broker-sessions.ts';
import { CapacityGuard } from './metadata/capacity-guard.ts';
import { FeatureAdmin } from './metadata/feature-admin.ts';
import { GatewayWatches } from './metadata/gateway-watches.ts';
import { LeaderAdmin } from './metadata/leader-admin.ts';
import { LeaderView } from './metadata/leader-view.ts';
import { LostMetadata } from './metadata/lost-metadata.ts';
import { MetadataFeed } from './metadata/metadata-feed.ts';
import { ReassignmentAdmin } from './metadata/reassignment-admin.ts';
import { SchemaAdmin } from './metadata/schema-admin.ts';
import { SecurityMaintenance } from './metadata/security-maintenance.ts';
import type { StateMachine } from './metadata/state-machine.ts';
import { TopicAdmin } from './metadata/topic-admin.ts';
import type { Start } from './node-ports.ts';
import type { RaftParts } from './node-raft.ts';

export interface ServiceParts {
  readonly leader: LeaderView;
  readonly topics: TopicAdmin;
  readonly capacity: CapacityGuard;
  readonly schemas: SchemaAdmin;
  readonly reassignments: ReassignmentAdmin;
  readonly features: FeatureAdmin;
  readonly sessions: BrokerSessions;
  readonly removal: BrokerRemoval;
  readonly leaders: LeaderAdmin;
  readonly feed: MetadataFeed;
  readonly lostMetadata: LostMetadata;
  readonly gateways: GatewayWatches;
}

export function createServices(start: Start, stateMachine: StateMachine, raft: RaftParts): ServiceParts {
  const { config, ports, opened } = start;
  const { leadership, proposals, reads, addresses, quorum, ask } = raft;
  const { clock, timers, random, logger } = ports;
  const { limits } = config;
  const view = (): MetadataImage => raft.loaded.image;
  const feed = createFeed(start, stateMachine, raft);
  const appliedIndex = (): LogIndex => stateMachine.appliedIndex;
  const leader = new LeaderView({ image: view, leadership, reads });
  const capacityLimits = { topicsMax: limits.topics, partitionsMax: limits.partitions };
  const capacity = new CapacityGuard({ ...capacityLimits, leader, proposals, timers });
  const common = { leader, appliedIndex, leadership, proposals, capacity };
  const planLimits = { ...defaultPlanLimits, partitionsPerTopicMax: limits['partitions-per-topic'] };
  const topics = new TopicAdmin({ ...common, random, limits: planLimits });
  const sessionTimeoutMs = config.broker['session-timeout-ms'];
  const reassignments = new ReassignmentAdmin({ ...common, random, timers });
  const sessions = opened.use(
    new BrokerSessions({
      view,
      leader,
      leadership,
      proposals,
      clock,
      timers,
      logger,
      sessionTimeoutMs,
      heartbeatMs: config.broker['heartbeat-ms'],
      ...leaderPolicyOf(config),
      ...sharedProcesses(start, raft),
      onMoving: (beat) => reassignments.onMoving(beat, beat.moving),
      handOver: () => quorum.handOver(),
    }),
  );
  const schemas = new SchemaAdmin({ ...common, brokers: sessions.versions, checker: ports.schemaChecker, clock });
  const lostMetadata = new LostMetadata({ leader, feed, proposals, clock, logger, sessionTimeoutMs });
  const removal = new BrokerRemoval({ leader, proposals, logger });
  const leaders = opened.use(
    new LeaderAdmin({
      leader,
      leadership,
      proposals,
      sessions,
      clock,
      timers,
      logger,
      balanceIntervalMs: config.balance['interval-ms'],
      imbalancePercentMax: config.balance['imbalance-percent'],
    }),
  );
  const gateways = new GatewayWatches();
  const features = new FeatureAdmin({
    ...common,
    gateways,
    image: view,
    reads,
    controllerId: config.node.id,
    members: () => addresses.addresses(),
    ask,
    logger,
  });
  maintainSecurity(start, stateMachine, raft);
  return {
    leader,
    feed,
    lostMetadata,
    gateways,
    topics,
    capacity,
    schemas,
    reassignments,
    features,
    sessions,
    removal,
    leaders,
  };
}

function leaderPolicyOf({ broker, balance }: Start['config']) {
  return { slowMs: broker['slow-ms'], returnsLeaders: balance['interval-ms'] > 0 };
}

/** What a controller knows about brokers because a server runs both, under one ID. */
function sharedProcesses({ ports }: Start, { quorum }: RaftParts) {
  const processSilenceMs = ports.server && ((brokerId: number) => quorum.silenceOfMs(brokerId));
  return { isRunning: ports.isBrokerRunning, processSilenceMs };
}

function createFeed({ config, ports }: Start, stateMachine: StateMachine, raft: RaftParts): MetadataFeed {
  const { leadership, reads, addresses, memberStatus } = raft;
  const { timers, logger } = ports;
  return new MetadataFeed({
    view: () => stateMachine.image,
    pages: () => stateMachine.pages,
    loaded: raft.loaded,
    leadership,
    confirm: (signal) => reads.read(signal),
    controllers: () => addresses.addresses(),
    isMember: () => memberStatus.state === 'member',
    timers,
    logger,
    historyEventsMax: config.limits['watch-history-events'],
    partBytesMax: 256 * 1024,
    answerEventsMax: 1_000,
    heartbeatMs: 2_000,
    patienceMs: 5_000,
    watchersMax: config.limits.watches,
  });
}

function maintainSecurity(
  { config, ports, conditions, opened }: Start,
  stateMachine: StateMachine,
  raft: RaftParts,
): void {
  const { mode, bootstrap, 'confirm-open': confirmsOpen } = config.security;
  const file = bootstrap['password-file'];
  if (mode === 'open' && file === undefined && !confirmsOpen) return;
  const takeOver = (leaderId: number): Promise<unknown> =>
    createClient(ControllerRaftService, raft.transportTo(leaderId)).transferControllerLeadership(
      { version: apiVersion, targetId: config.node.id },
      { timeoutMs: 3 * config.raft['election-timeout-ms'] },
    );
  const maintenance = new SecurityMaintenance({
    ...ports,
    conditions,
    stateMachine,
    leadership: raft.leadership,
    proposals: raft.proposals,
    isSecured: mode === 'secured',
    confirmsOpen,
    resetsAdministrator: bootstrap.reset,
    takeOver: ports.server && takeOver,
    administrator: file === undefined ? undefined : { name: bootstrap.user, password: () => readPasswordFile(file) },
  });
  opened.use(maintenance);
}
