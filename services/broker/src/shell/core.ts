/**
 * Wires together everything between a broker's listeners and its disk: partitions, both sides of replication, produce,
 * fetch and the link to the controllers. Nothing is opened or called until `follow` runs with metadata that has caught
 * up.
 */

import { BrokerReplicationService } from '@fleetmq/gen/broker/replication';
import { endpointOf, type MetadataEvent, type MetadataImage, transactionsTopic } from '@fleetmq/metadata';
import { authorityOf } from '@fleetmq/metadata/link';
import { nodeCodecs } from '@fleetmq/record/codecs/node';
import type { TopicId } from '@fleetmq/shared';
import { apiVersion, type BrokerId, DomainError, MessageBudget, queuesTopic } from '@fleetmq/shared';
import { scaleToMemory } from '@fleetmq/shared/runtime/memory-limit';
import { passPeriodMs } from '../domain/erasure-status/deadlines.ts';
import { removalLagMs } from '../domain/removal-lag.ts';
import { Alarm } from './alarm.ts';
import { Backup, storeNameOf } from './backup/backup.ts';
import { ByteBudget } from './byte-budget.ts';
import { BrokerCalls } from './cluster/broker-calls.ts';
import { ControllerLink, type ControllerLinkOptions } from './cluster/controller-link.ts';
import type { DeletionGuard } from './cluster/deletion-guard.ts';
import { Migrations } from './cluster/migrations.ts';
import { PeerProbes } from './cluster/peer-probes.ts';
import { SpeedMeter } from './cluster/speed-meter.ts';
import { linkLimits, partitionLimits } from './configured-limits.ts';
import type { Budgets, Core, CoreOptions, Maintenance, ServingChecks } from './core-types.ts';
import { DiskHeadroom } from './disk-headroom.ts';
import { erasureAudit } from './erasure/audit.ts';
import { ErasureHolders } from './erasure-status/holders.ts';
import { scheduleOf } from './erasure-status/inquiry.ts';
import { createHandlers, type HandlerDependencies } from './handlers.ts';
import { ImportSpace, type ImportSpaceOptions } from './import/import-space.ts';
import { KeyIndexes } from './keys/key-indexes.ts';
import { Compactor } from './maintenance/compactor.ts';
import type { RemovableEnd } from './maintenance/log-ages.ts';
import { type RequestBackup, Retention } from './maintenance/retention.ts';
import { Scrubber } from './maintenance/scrubber.ts';
import { JournalRemains } from './partitions/journal-remains.ts';
import { Partitions, type PartitionsOptions } from './partitions/partitions.ts';
import type { ReplicaListener } from './partitions/replica.ts';
import { Purgatory } from './produce/purgatory.ts';
import { RebuildCheck } from './repair/rebuild-check.ts';
import { Repairs } from './repair/repairs.ts';
import { IsrProposer } from './replication/isr-proposer.ts';
import { type MoveProgress, moveLimit, moveProgress } from './replication/move-progress.ts';
import { Replicator } from './replication/replicator.ts';
import { DiskPressure } from './tiering/disk-pressure.ts';
import { RemoteReader } from './tiering/remote-reader.ts';
import { Tiering, type TieringOptions } from './tiering/tiering.ts';

export function createCore(options: CoreOptions & { readonly deletionGuard: DeletionGuard }): Core {
  const { config, watch } = options;
  const [image, localId] = [watch.image, config.node.id];
  const budgets = createBudgets(options);
  const life = new AbortController();
  const moves = (): MoveProgress[] => (watch.isLoaded ? moveProgress({ image, partitions, replicator }) : []);
  const isDeletionPaused = (): boolean => options.deletionGuard.problem !== undefined;
  const headroomBytes = config.limits['disk-headroom-bytes'];
  const pressure = new DiskPressure({ ...options, localId, headroomBytes, partitions: () => partitions });
  const { peers, meter, askPeer } = createProbes(options, () => link, pressure, life.signal);
  const link: ControllerLink = createLink(options, {
    peers,
    meter,
    failures: () => partitions.failures(),
    logEnds: () => partitions.logEnds(),
    moves,
    unassigned: () => partitions.unassigned,
    freeBytesIfFull: () => budgets.disk.freeBytesIfFull,
    isDeletionPaused,
  });
  const identity = { brokerEpoch: (): number => link.brokerEpoch, clusterId: (): string => image.cluster.clusterId };
  const replicator = createReplicator(options, identity, peers);
  const reader = createRemoteReader(options, () => backup, life.signal);
  const keyIndexes = new KeyIndexes({ ...options, headroom: budgets.disk, remoteReader: reader });
  const { partitions, journalRemains } = createPartitions(
    options,
    { keyIndexes, pendingBudget: budgets.pending },
    () => core,
  );
  const serving = servingChecks(options, { link, partitions }, life.signal, () => backup.assertWritable());
  const removableEnd: RemovableEnd = (replica) => tiering.removableEnd(replica);
  const dependencies = { ...identity, partitions, journalRemains, removableEnd, isDeletionPaused };
  const handlers = createHandlers(options, {
    ...dependencies,
    remoteReader: reader,
    keyIndexes,
    budgets,
    serving,
    stopping: life.signal,
    compact: () => core.compactor.tick(),
  });
  const backup: Backup = new Backup({
    ...options,
    ...handlers,
    partitions,
    headroom: budgets.disk,
    tiering: () => tiering,
    passPeriodMs: (replica) => passPeriodMs(replica.topic, replica.config, scheduleOf(config, true)),
  });
  const tiering: Tiering = createTiering(options, { backup, partitions, reader, isDeletionPaused, pressure });
  const maintenance = createUpkeep(options, { ...dependencies, backup }, life.signal);
  const core: Core = {
    link,
    meter,
    probes: peers,
    replicator,
    partitions,
    budgets,
    migrations: new Migrations({ ...options, localId, partitions, replicator, transportOf: options.transportAt }),
    moves,
    backup,
    tiering,
    remoteReader: reader,
    pressure,
    importSpace: new ImportSpace({ ...options, localId, image, partitions, budgets, headroomBytes, askPeer }),
    ...maintenance,
    ...handlers,
    ...serving,
    follow: () => followMetadata(options, { link, replicator, partitions, isrProposer: maintenance.isrProposer }),
    beginStop: () => life.abort(new DomainError('SHUTTING_DOWN', `broker ${localId} is stopping`)),
  };
  return core;
}

function createPartitions(
  options: CoreOptions,
  parts: Pick<PartitionsOptions, 'keyIndexes' | 'pendingBudget'>,
  core: () => Core,
): { readonly partitions: Partitions; readonly journalRemains: JournalRemains } {
  const { config, watch } = options;
  const journalRemains = new JournalRemains(options.journal);
  const partitions = new Partitions({
    ...options,
    ...parts,
    localId: config.node.id,
    image: watch.image,
    limits: partitionLimits(config),
    hasStore: options.backupStore !== undefined,
    listener: replicaListener(core),
    onLeaving: (log) => journalRemains.note(log),
  });
  return { partitions, journalRemains };
}

/** The background tasks and the repairs, which both depend on the backup. */
function createUpkeep(
  options: Parameters<typeof createCore>[0],
  {
    backup,
    removableEnd,
    ...parts
  }: Pick<HandlerDependencies, 'partitions' | 'brokerEpoch' | 'removableEnd' | 'isDeletionPaused'> & {
    readonly backup: Backup;
    readonly journalRemains: JournalRemains;
  },
  stopping: AbortSignal,
): ReturnType<typeof createMaintenance> & Pick<Core, 'repairs' | 'erasureHolders' | 'auditErasure' | 'brokers'> {
  const brokers = new BrokerCalls(options.watch.image, options.transportAt, stopping);
  const archive = () => (backup.isOn ? backup.archive() : undefined);
  const backupHold = () => backup.coordinator.hold?.message;
  const requestBackup: RequestBackup = (replica, offset) => backup.uploader.requestChunks(replica, offset);
  const localId = options.config.node.id;
  return {
    ...createMaintenance(
      options,
      parts,
      { removableEnd, requestBackup, isOn: options.backupStore !== undefined },
      brokers,
    ),
    brokers,
    erasureHolders: new ErasureHolders({ ...options, ...parts, backup, brokers }),
    auditErasure: erasureAudit(options.logger),
    repairs: new Repairs({ ...options, ...parts, localId, brokers, archive, backupHold, stopping }),
  };
}

function replicaListener(core: () => Core): ReplicaListener {
  return {
    onProgress: (replica) => {
      core().replicator.onProgress(replica);
      core().isrProposer.wake();
    },
    onRoleChange: (replica) => {
      core().replicator.refresh(replica);
      if (replica.topic === transactionsTopic) core().transactions.wake();
      if (replica.topic === queuesTopic) core().queues.coordinators.wake();
      core().isrProposer.wake();
    },
    onFailure: (replica) => {
      core().link.beatSoon();
      core().receiver.onFailure(replica);
      core().rebuilding.within(rebuildCheckMs);
    },
    onAckWaiting: (deadlineMs) => core().purgatory.watch(deadlineMs),
  };
}

function followMetadata(
  { config, watch }: CoreOptions,
  { link, replicator, partitions, isrProposer }: Pick<Core, 'link' | 'replicator' | 'partitions' | 'isrProposer'>,
): void {
  const localId = config.node.id as BrokerId;
  const apply = (events: readonly MetadataEvent[], source: 'log' | 'snapshot'): void => {
    partitions.apply(events, source);
    for (const event of events) {
      if (event.kind !== 'broker-changed') continue;
      const { brokerId, brokerEpoch } = event.broker;
      if (brokerId === localId) link.beatSoon();
      for (const replica of partitions.all()) replica.state.leader?.onFollowerRestarted(brokerId, brokerEpoch);
      replicator.onBrokerChanged(brokerId);
    }
    isrProposer.wake();
  };
  watch.onChange((events, _version, source) => apply(events, source));
  apply(
    watch.image.partitionsOfBroker(localId).map((partition) => ({ kind: 'partition-changed', partition })),
    'snapshot',
  );
}

function createLink(
  { config, clock, timers, random, logger, watch, calls, link, conditions }: CoreOptions,
  reports: Pick<
    ControllerLinkOptions,
    'failures' | 'logEnds' | 'moves' | 'unassigned' | 'freeBytesIfFull' | 'isDeletionPaused' | 'peers' | 'meter'
  >,
): ControllerLink {
  const created = new ControllerLink({
    ...link,
    ...reports,
    localId: config.node.id,
    incarnationId: random.bytes(16).toHex(),
    rackId: config.node.rack,
    partitionsMax: config.limits.partitions,
    impairment: () => conditions.nodeImpairment(),
    calls,
    watch,
    clock,
    timers,
    logger,
    heartbeatMs: config.broker['heartbeat-ms'],
  });
  watch.onNewLeader(() => created.beatSoon());
  return created;
}

function createReplicator(
  { config, clock, timers, random, logger, buffers, watch, transportAt }: CoreOptions,
  own: Pick<HandlerDependencies, 'clusterId' | 'brokerEpoch'>,
  peers: PeerProbes,
): Replicator {
  return new Replicator({
    clock,
    timers,
    random,
    logger,
    buffers,
    ...own,
    localId: config.node.id,
    limits: linkLimits(config),
    metadataVersion: () => watch.version,
    catchUpBytesPerSecond: config.replica['catch-up-bytes-per-second'],
    moveLimitOf: (replica, followerId) => moveLimit(watch.image, replica, followerId as BrokerId),
    addressOf: (brokerId) => followerAddress(watch.image, brokerId),
    transportOf: transportAt,
    isDemoted: ({ topicId, partition }, id) =>
      watch.image.broker(id as BrokerId)?.slow !== undefined &&
      watch.image.partition(topicId as TopicId, partition)?.move?.sourceReplicas.includes(id as BrokerId) !== false,
    onClosed: (brokerId) => peers.noteClosed(brokerId as BrokerId),
  });
}

function createRemoteReader(options: CoreOptions, backup: () => Backup, signal: AbortSignal): RemoteReader {
  return new RemoteReader({
    ...options,
    archive: () => backup().archive().forReads(),
    storeName: storeNameOf(options.config),
    codecs: nodeCodecs,
    bytesMax: scaleToMemory(48, 8) * 1024 * 1024,
    signal,
  });
}

function createTiering(
  options: CoreOptions,
  parts: Pick<TieringOptions, 'backup' | 'partitions' | 'reader' | 'isDeletionPaused' | 'pressure'>,
): Tiering {
  const { config, watch } = options;
  // An object is in memory twice while it is verified.
  const objectBytes = Math.ceil(config.backup['chunk-bytes'] / 2);
  const [storeName, intervalMs] = [storeNameOf(config), config.backup['interval-ms']];
  return new Tiering({ ...options, ...parts, image: watch.image, storeName, objectBytes, intervalMs });
}

const pingTimeoutMs = 5_000;

function createProbes(
  options: CoreOptions,
  link: () => ControllerLink,
  pressure: DiskPressure,
  stopping: AbortSignal,
): { readonly peers: PeerProbes; readonly meter: SpeedMeter } & Pick<ImportSpaceOptions, 'askPeer'> {
  const {
    config,
    watch: { image },
    transportAt,
    metrics,
  } = options;
  const shared = { ...options, image, localId: config.node.id };
  const brokers = new BrokerCalls(image, transportAt, stopping);
  const sendHeartbeat = (targetId: BrokerId, includeImportSpace: boolean) => {
    const sender = {
      clusterId: image.cluster.clusterId,
      brokerId: config.node.id,
      brokerEpoch: BigInt(link().brokerEpoch),
    };
    const request = { version: apiVersion, ...sender, targetId, includeImportSpace };
    return brokers.call(targetId, BrokerReplicationService.method.sendHeartbeat, request, pingTimeoutMs);
  };
  const askPeer: ImportSpaceOptions['askPeer'] = async (brokerId) => {
    const { importFreeBytes, importUsedBytes } = await sendHeartbeat(brokerId, true);
    if (importFreeBytes === undefined) return undefined;
    return { freeBytes: Number(importFreeBytes), usedBytes: Number(importUsedBytes) };
  };
  const peers = new PeerProbes({
    ...shared,
    async ping({ brokerId }) {
      pressure.onPeer(brokerId, (await sendHeartbeat(brokerId, false)).shortOfSpace);
    },
    onClosed: () => link().beatSoon(),
    stopping,
  });
  return { peers, askPeer, meter: new SpeedMeter({ ...shared, peers, fetchedBytes: () => metrics.traffic.sentBytes }) };
}

/** How often rebuilds are retried while there are failed logs. */
const rebuildCheckMs = 1_000;

function createMaintenance(
  { config, clock, timers, random, logger, calls, watch, metrics, conditions, journal, guard }: CoreOptions,
  {
    partitions,
    brokerEpoch,
    isDeletionPaused,
    journalRemains,
  }: Pick<HandlerDependencies, 'partitions' | 'brokerEpoch' | 'isDeletionPaused'> & {
    readonly journalRemains: JournalRemains;
  },
  backup: { readonly removableEnd: RemovableEnd; readonly requestBackup: RequestBackup; readonly isOn: boolean },
  brokers: BrokerCalls,
): Maintenance {
  const localId = config.node.id;
  const { image } = watch;
  const { removableEnd } = backup;
  const isrProposer = new IsrProposer({
    localId,
    partitions,
    image,
    calls,
    clock,
    timers,
    logger,
    brokerEpoch,
    lagMaxMs: config.replica['lag-time-max-ms'],
    callsMax: 32,
    periodMs: 250,
    onChange: (kind) => metrics.isrChanges.series(kind).add(),
  });
  const common = { partitions, clock, timers, logger, conditions, isDeletionPaused };
  const retention = new Retention({ ...common, ...backup, checkMs: config.broker['retention-check-ms'] });
  const scrubber = new Scrubber({
    ...common,
    random,
    bytesPerSecond: config.broker['scrub-bytes-per-second'],
    roundMs: config.broker['scrub-round-ms'],
    storageLost: guard.lost,
    onRead: (bytes) => metrics.scrubbedBytes.add(bytes),
    onDamage() {
      metrics.scrubbedDamage.add();
      conditions.note(
        { code: 'CORRUPTION_FOUND', message: `broker ${localId} found corrupt data on its disk` },
        3_600_000,
      );
    },
  });
  const purgatory = new Purgatory({ clock, timers, partitions });
  const rebuildCheck = new RebuildCheck(partitions, brokers);
  const rebuilding = new Alarm({
    clock,
    timers,
    onRing: (nowMs) => {
      const hasDamaged = rebuildCheck.tick();
      return partitions.rebuildFailed() || hasDamaged ? nowMs + rebuildCheckMs : Number.POSITIVE_INFINITY;
    },
  });
  const compactor = new Compactor({
    ...common,
    config,
    metrics,
    codecs: nodeCodecs,
    removableEnd,
    removalLagMs: (replica) =>
      removalLagMs(replica.topic, replica.config, { isOn: backup.isOn, retentionMs: config.backup['retention-ms'] }),
    scrubJournal: () => journal.scrub(),
    journalRemains,
  });
  return { isrProposer, retention, compactor, scrubber, purgatory, rebuilding };
}

function createBudgets({
  config: { limits },
  clock,
  timers,
  logger,
  freeBytes,
  journal,
  memoryBudget,
}: CoreOptions): Budgets {
  const pending = new ByteBudget('batches waiting for the disk', limits['pending-bytes']);
  return {
    pending,
    pendingShare: memoryBudget.join('pending-writes', { bytesMax: pending.bytesMax, neededBytes: () => pending.bytes }),
    disk: new DiskHeadroom({
      freeBytes: freeBytes ?? (async () => Number.POSITIVE_INFINITY),
      pendingBytes: () => pending.bytes + journal.backlogBytes,
      headroomBytes: limits['disk-headroom-bytes'],
      logger,
    }),
    responses: new MessageBudget({
      bytesMax: limits['answer-bytes'],
      patienceMs: limits['answer-patience-ms'],
      spare: { memoryBudget, use: 'broker-responses' },
      clock,
      timers,
    }),
  };
}

function followerAddress(image: MetadataImage, brokerId: number) {
  const broker = image.broker(brokerId as BrokerId);
  const endpoint = broker && endpointOf(broker, 'internal');
  if (broker === undefined || endpoint === undefined) return undefined;
  return { url: `http://${authorityOf(endpoint)}`, brokerEpoch: broker.brokerEpoch };
}

function servingChecks(
  { config, guard }: CoreOptions,
  { link, partitions }: Pick<Core, 'link' | 'partitions'>,
  stopping: AbortSignal,
  assertBackedUp: () => void,
): ServingChecks {
  const localId = config.node.id;
  const assertServing = (): void => {
    if (stopping.aborted) throw new DomainError('SHUTTING_DOWN', `broker ${localId} is stopping`);
    partitions.assertStarted();
  };
  const assertWritable = (): void => {
    assertServing();
    assertBackedUp();
    const { problem } = guard;
    if (problem !== undefined) throw new DomainError('NOT_AVAILABLE', problem.message, { retryAfterMs: 200 });
    if (link.state === 'active' || link.state === 'draining') return;
    throw new DomainError('NOT_AVAILABLE', `broker ${localId} is fenced by the controllers`, { retryAfterMs: 200 });
  };
  return { assertServing, assertWritable };
}
