/**
 * A broker without its listeners: the local metadata, partitions, replication and the link to the controllers, wired to
 * a data directory and to ports. The code follows the order of startup. Shutdown runs in reverse: transfer leaderships
 * and then, once calls have ended, stop the maintenance tasks, close the logs and write the clean-shutdown marker.
 *
 * No partition is opened until the metadata has caught up with the registration, because older metadata describes an
 * earlier incarnation of this broker (P14). Dropping a node at any point is equivalent to killing it.
 */

import type { Journal, JournalOptions } from '@fleetmq/log';
import type { EndpointImage } from '@fleetmq/metadata';
import {
  authorityOf,
  type ControllerAddress,
  ControllerCalls,
  LatestMetadata,
  MetadataWatch,
  parseControllers,
} from '@fleetmq/metadata/link';
import type { LaneTransport } from '@fleetmq/rpc';
import type { SchemaChecker } from '@fleetmq/schema/jobs';
import { type ClientAccess, type ClientAccessDeps, createClientAccess } from '@fleetmq/security/gate';
import type { BrokerEpoch, BufferPool, Checksum, Clock, Disk, Logger, Random, Timers } from '@fleetmq/shared';
import {
  Conditions,
  idleBufferUser,
  MemoryBudget,
  openServerBuffers,
  StorageGuard,
  SupervisedTask,
  type Supervision,
  taskFailing,
} from '@fleetmq/shared';
import type { DataFolder, MetricsRegistry } from '@fleetmq/shared/node';
import type { BrokerConfig } from '../config.ts';
import type { BackupPorts } from './backup/backup.ts';
import type { LinkState } from './cluster/controller-link.ts';
import { DeletionGuard } from './cluster/deletion-guard.ts';
import { createCore } from './core.ts';
import type { Core, CoreOptions } from './core-types.ts';
import type { BatchInflater } from './fetch/inflater.ts';
import { type BrokerMetrics, createBrokerMetrics, observeBroker } from './metrics.ts';
import { MetricsHistory } from './metrics-history.ts';
import { type BrokerParts, watchBroker } from './monitoring/broker-conditions.ts';
import { openBrokerJournal } from './partitions/broker-journal.ts';
import { brokerFileRole, handleLosses } from './partitions/broker-storage.ts';
import { leaveCleanMark, takeCleanMark } from './partitions/clean-marker.ts';
import { TimedDisk } from './partitions/timed-disk.ts';
import { loadWatermarks, WatermarkFile } from './partitions/watermarks.ts';

/** Receives a node's startup and lifecycle events. Its methods must not throw. */
export interface NodeListener {
  onRegistered(): void;
  /** Called when the metadata has caught up with the registration. */
  onCaughtUp(): void;
  onLinkState(state: LinkState): void;
}

export interface BrokerNodePorts
  extends BackupPorts,
    Pick<ClientAccessDeps, 'deriveCredential'>,
    Pick<JournalOptions, 'later'> {
  readonly clock: Clock;
  readonly timers: Timers;
  readonly random: Random;
  /** See `ServiceContext`. */
  readonly localControllerId?: (() => number) | undefined;
  readonly listServerDirectory?: CoreOptions['listServerDirectory'];
  readonly checksum: Checksum;
  readonly logger: Logger;
  /** Returns the transport to the controller or broker at `http://host:port`. It is called again for each operation. */
  readonly transportAt: (url: string) => LaneTransport;
  readonly inflater: BatchInflater;
  /** Simulations have none. */
  readonly schemaChecker?: SchemaChecker | undefined;
  /** Measures the data directory's file system. Without it, as for an in-memory disk, no headroom is kept. */
  readonly freeBytes?: (() => Promise<number>) | undefined;
  /** The registry for the node's metrics. */
  readonly metrics: MetricsRegistry;
  /** Allocates message buffers, whose initial contents do not matter. By default they are zeroed. */
  readonly allocate?: ((length: number) => Uint8Array) | undefined;
  /** Overwrites buffers when they are released, for tests. Default false. */
  readonly poisonBuffers?: boolean;
  readonly listener?: NodeListener | undefined;
  /** See `ServiceContext`. */
  readonly dataLoss?: AbortController | undefined;
  /** See `ServiceContext`. */
  readonly memoryBudget?: MemoryBudget | undefined;
  /** Called once if the node cannot continue because a newer incarnation has started. Dispose of the node then. */
  readonly onFatal: (error: unknown) => void;
  /** See `BrokerPorts`. */
  readonly onSecuredData?: ((error: Error) => void) | undefined;
}

/** Everything that a broker's RPC handlers need. Only they may change state through this interface. */
export interface BrokerNode extends Omit<Core, 'follow' | 'beginStop'>, ClientAccess, AsyncDisposable {
  readonly config: BrokerConfig;
  readonly clock: Clock;
  readonly timers: Timers;
  /** Runs a function once the event loop has read its sockets, and sent what was written. */
  readonly later: (run: () => void) => void;
  readonly random: Random;
  readonly checksum: Checksum;
  /** The pool that holds large requests. */
  readonly buffers: BufferPool;
  readonly watch: MetadataWatch;
  readonly calls: ControllerCalls;
  readonly latest: LatestMetadata;
  readonly metrics: BrokerMetrics;
  readonly history: MetricsHistory;
  readonly deletionGuard: DeletionGuard;
  readonly conditions: Conditions;
  readonly guard: StorageGuard;
  /** The number of open subscriptions across all listeners. */
  readonly subscriptions: { count: number };
  /**
   * Registers the broker with these endpoints, which must already be listening, and resolves when it is in service.
   * Call it once. `signal` aborts a pending start, and must do so before the node is disposed of. Rejects with
   * WRONG_CLUSTER, DUPLICATE_REQUEST or the signal's reason, among others.
   */
  start(endpoints: readonly EndpointImage[], signal: AbortSignal): Promise<void>;
  /**
   * Transfers the leaderships and then refuses new requests. Dispose of the node next. With `handOver: false`, the node
   * stops as if it had been killed, except that it closes its files: it skips the controlled shutdown and writes no
   * clean-shutdown marker.
   */
  beginStop(options?: { readonly handOver?: boolean }): Promise<void>;
}

const diskCheckMs = 2_000;

/** Opens everything below the RPC handlers. Nothing is sent and no log is opened before `start`. */
export async function createBrokerNode(
  config: BrokerConfig,
  folder: DataFolder,
  ports: BrokerNodePorts,
): Promise<BrokerNode> {
  const { clock, timers, random, checksum, logger, listener } = ports;
  await using opened = new AsyncDisposableStack();
  const seriesMax = config.limits['metric-series'];
  const metrics = createBrokerMetrics(ports.metrics, clock, seriesMax);
  const conditions = new Conditions(`broker ${config.node.id}`, ports);
  const guard = opened.use(await openGuard(config, folder, { ...ports, conditions }));
  const timedDisk = new TimedDisk(guard.disk, clock, (durationMs) => metrics.syncSeconds.observe(durationMs / 1_000));
  const { disk } = timedDisk;
  const previousBrokerEpoch = await takeCleanMark(disk);
  const links = linkControllers(config, ports, opened);
  const buffers = createBuffers(config, ports, opened);
  const deletionGuard = new DeletionGuard(disk, logger);
  const { journal, logDisk } = await openBrokerJournal(config, { ...ports, disk });
  const onStateChange = (state: LinkState): void => listener?.onLinkState(state);
  const core = createCore({
    conditions,
    config,
    ...ports,
    ...links,
    memoryBudget: ports.memoryBudget ?? new MemoryBudget(),
    disk: logDisk,
    timedDisk,
    guard,
    journal,
    watermarks: await loadWatermarks(disk, checksum),
    buffers,
    metrics,
    registry: ports.metrics,
    deletionGuard,
    link: { diskId: folder.diskId, previousBrokerEpoch, onEnded: ports.onFatal, onStateChange },
  });
  handleLosses(guard, core.partitions, journal);
  const file = new WatermarkFile({ disk, checksum, logger, watermarks: () => core.partitions.watermarks() });
  const checkpoint = (): Promise<void> => saveCheckpoint(file, deletionGuard, links.watch, core, guard.lost);
  const ending = closeInOrder({ ...core, journal }, disk, checkpoint, opened, previousBrokerEpoch);
  if (ports.freeBytes !== undefined) await watchDisk(core, { ...ports, conditions }, opened);
  watchSaves(conditions, file, deletionGuard, journal);
  const subscriptions = { count: 0 };
  const observed = { ...core, config, watch: links.watch, deletionGuard, guard, subscriptions };
  opened.use(observe(observed, { ...ports, conditions }, metrics, journal));
  const history = opened.use(new MetricsHistory({ clock, timers, registry: ports.metrics }));
  const parts = opened.move();
  return {
    config,
    clock,
    timers,
    later: ports.later ?? ((run) => timers.after(0, run)),
    random,
    checksum,
    buffers,
    metrics,
    history,
    deletionGuard,
    conditions,
    guard,
    subscriptions,
    ...links,
    ...core,
    async start(endpoints, signal) {
      await joinCluster({ core, folder, guard, watch: links.watch, listener, deletionGuard }, endpoints, signal);
      ending.hasWholeLogs = true;
      ending.isClean = false;
      core.follow();
      // Earlier heartbeats reported an older metadata version. This one puts the broker in service.
      core.link.beatSoon();
      startMaintenance(config, { ...ports, conditions }, core, { checkpoint, watch: links.watch }, parts);
      await core.link.untilInService(signal);
    },
    async beginStop({ handOver = true } = {}) {
      if (handOver) await handOverAll(config, core, guard, logger);
      ending.isClean = handOver && ending.hasWholeLogs && !guard.lost.aborted;
      core.beginStop();
    },
    [Symbol.asyncDispose]: () => parts.disposeAsync(),
  };
}

function watchSaves(conditions: Conditions, file: WatermarkFile, deletionGuard: DeletionGuard, journal: Journal): void {
  conditions.watch(() => [
    ...taskFailing(conditions.node, 'saving the high watermarks', file.failure),
    ...taskFailing(conditions.node, 'saving the metadata version', deletionGuard.failure),
    ...taskFailing(conditions.node, 'checkpointing the journal', journal.failure),
  ]);
}

function openGuard(
  { data }: BrokerConfig,
  { disk }: DataFolder,
  ports: BrokerNodePorts & { readonly conditions: Conditions },
): Promise<StorageGuard> {
  return StorageGuard.open({ ...ports, disk, path: data.folder, roleOf: brokerFileRole });
}

/** Registers the metrics and conditions that are read from the node's parts. */
function observe(
  parts: Omit<BrokerParts, 'clock'>,
  { clock, timers, inflater, metrics: registry, conditions }: BrokerNodePorts & { readonly conditions: Conditions },
  { traffic }: BrokerMetrics,
  journal: Journal,
): Disposable {
  const { config, budgets, subscriptions } = parts;
  observeBroker(registry, {
    ...parts,
    clock,
    seriesMax: config.limits['metric-series'],
    traffic,
    pendingBudget: budgets.pending,
    responses: budgets.responses,
    inflater,
    subscriptions: () => subscriptions.count,
    journal,
  });
  watchBroker(conditions, { ...parts, clock });
  return conditions.sample(timers);
}

async function handOverAll(
  { broker }: BrokerConfig,
  { backup, link }: Core,
  guard: StorageGuard,
  logger: Logger,
): Promise<void> {
  await backup.lastRound();
  // The broker already leads only what no other can, and a controller in the same process commits nothing more.
  if (guard.lost.aborted) return;
  const end = await link.drain(broker['drain-ms']);
  if (end !== 'handed over') logger.warn({ reason: end }, 'controlled shutdown could not transfer all leaderships');
}

async function saveCheckpoint(
  file: WatermarkFile,
  guard: DeletionGuard,
  watch: MetadataWatch,
  core: Core,
  storageLost: AbortSignal,
): Promise<void> {
  // A broker that stops before it has its replicas would overwrite their watermarks with none.
  if (storageLost.aborted || !core.partitions.isStarted) return;
  await file.save();
  await guard.checkpoint(watch.version);
  await core.partitions.unassigned.refresh();
}

type Links = Pick<BrokerNode, 'watch' | 'calls' | 'latest' | keyof ClientAccess>;

/** Sets up the clients for the controllers, without sending anything yet. */
function linkControllers(config: BrokerConfig, ports: BrokerNodePorts, opened: AsyncDisposableStack): Links {
  const { clock, timers, random, logger, transportAt, localControllerId } = ports;
  const controllers = parseControllers(config.controllers);
  const transportOf = (address: ControllerAddress) => transportAt(`http://${authorityOf(address)}`);
  const shared = { controllers, transportOf, clock, timers, random, logger, localControllerId };
  const mode = { isOpen: config.security.mode === 'open', onSecuredData: ports.onSecuredData };
  const watch = opened.use(
    new MetadataWatch({ ...shared, ...mode, watcher: `broker-${config.node.id}`, servesClients: true }),
  );
  const known = () => watch.controllers;
  const calls = new ControllerCalls({ ...shared, known, leaderId: () => watch.leaderId });
  watch.onNewLeader((leaderId) => calls.redirect(leaderId));
  const latest = new LatestMetadata({ watch, calls, clock, timers, logger });
  const { gate, logins } = createClientAccess({
    ...ports,
    settings: config.security,
    watch,
    calls,
    latest,
    auditsClientChanges: true,
  });
  opened.use(gate).addMetrics(ports.metrics);
  return { watch, calls, latest, gate, logins };
}

function createBuffers(
  { limits, backup }: BrokerConfig,
  ports: BrokerNodePorts,
  opened: AsyncDisposableStack,
): BufferPool {
  const { timers, allocate, poisonBuffers: poison } = ports;
  // Uploads release whole chunks at once, and allocating those again would trigger frequent garbage collections.
  const uploadBytes = backup.url === undefined ? 0 : 4 * backup['chunk-bytes'];
  const idleBytesMax = limits['idle-buffer-bytes'] + uploadBytes;
  const buffers = openServerBuffers({ idleBytesMax, allocate, poison }, timers, opened);
  ports.memoryBudget?.join('broker-buffers', idleBufferUser(buffers, idleBytesMax));
  return buffers;
}

async function watchDisk(
  { budgets }: Core,
  ports: BrokerNodePorts & Supervision,
  opened: AsyncDisposableStack,
): Promise<void> {
  // A hung file system must not delay the shutdown, so nothing waits for a measurement.
  const { signal } = opened.adopt(new AbortController(), (stopping) => stopping.abort());
  const backoff = { baseMs: diskCheckMs, maxMs: diskCheckMs };
  const task = new SupervisedTask({ ...ports, name: 'checking the disk headroom', backoff, signal }, () =>
    budgets.disk.measure(),
  );
  const firstRound = task.nextRound();
  task.start({ timers: ports.timers, delayMs: diskCheckMs }).tick();
  await firstRound;
}

interface Ending {
  /** Whether this incarnation has opened the logs or the previous one closed them cleanly. */
  hasWholeLogs: boolean;
  /**
   * Whether the clean-shutdown marker is written if the node ends now. A node that has opened no log leaves the marker
   * as it found it.
   */
  isClean: boolean;
}

/** Registers the final steps of shutdown, which run in reverse order once everything else has stopped. */
function closeInOrder(
  core: Core & { readonly journal: Journal },
  disk: Disk,
  checkpoint: () => Promise<void>,
  opened: AsyncDisposableStack,
  previousBrokerEpoch: BrokerEpoch | undefined,
): Ending {
  const wasClean = previousBrokerEpoch !== undefined;
  const ending: Ending = { hasWholeLogs: wasClean, isClean: wasClean };
  opened.use(core.link);
  opened.defer(async () => {
    // A broker that has not registered has no epoch of its own.
    if (ending.isClean) await leaveCleanMark(disk, core.link.brokerEpoch || (previousBrokerEpoch as BrokerEpoch));
  });
  opened.defer(async () => {
    const isClean = await core.partitions.close();
    const isEmpty = await core.journal.close();
    ending.isClean &&= isClean && isEmpty;
  });
  opened.defer(checkpoint);
  opened.use(core.replicator);
  opened.use(core.meter);
  // These are idle until a partition needs them.
  opened.use(core.purgatory);
  opened.use(core.rebuilding);
  opened.defer(() => core.keyIndexes.stop());
  opened.defer(() => core.isrProposer.stop());
  return ending;
}

interface JoiningParts {
  readonly core: Core;
  readonly folder: DataFolder;
  readonly guard: StorageGuard;
  readonly watch: MetadataWatch;
  readonly listener: NodeListener | undefined;
  readonly deletionGuard: DeletionGuard;
}

/** Registers the broker and waits for the metadata to catch up with the registration, so that partitions can open. */
async function joinCluster(
  { core, folder, guard, watch, listener, deletionGuard }: JoiningParts,
  endpoints: readonly EndpointImage[],
  signal: AbortSignal,
): Promise<void> {
  const clusterId = await core.link.register(folder.clusterId ?? '', endpoints, signal);
  await guard.changeMeta(() => folder.bindCluster(clusterId));
  await deletionGuard.onRegistered(core.link.brokerEpoch);
  listener?.onRegistered();
  watch.start(core.link.registeredVersion);
  core.link.start();
  await core.link.untilCaughtUp(signal);
  listener?.onCaughtUp();
  await core.partitions.findUnassigned();
}

/** Starts the periodic tasks, which run whether or not anything is waiting for them. */
function startMaintenance(
  { broker }: BrokerConfig,
  ports: BrokerNodePorts & Supervision,
  core: Core,
  { checkpoint: save, watch }: { readonly watch: MetadataWatch; readonly checkpoint: () => Promise<void> },
  parts: AsyncDisposableStack,
): void {
  const { retention, compactor, scrubber } = core;
  const { timers } = ports;
  const checkpoint = parts.use(new SupervisedTask({ ...ports, name: 'checkpointing' }, save));
  parts.defer(() => retention.stop());
  parts.defer(() => compactor.stop());
  parts.defer(() => scrubber.stop());
  parts.use(core.groups);
  parts.use(core.transactions);
  parts.use(core.queues);
  parts.use(core.backup).start();
  parts.use(core.tiering);
  checkpoint.start({ timers, delayMs: broker['watermark-checkpoint-ms'] });
  retention.start();
  compactor.start();
  scrubber.start();
  const tiering = timers.every(broker['retention-check-ms'], () => core.tiering.tick());
  parts.defer(() => tiering.cancel());
  parts.defer(
    watch.onChange((events) => events.some(({ kind }) => kind === 'topic-changed') && retention.onTopicChanged()),
  );
}
