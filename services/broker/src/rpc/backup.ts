/** BackupService, which gateways forward to the backup coordinator, and BackupPeerService. Both are internal here. */
import type { MessageInitShape } from '@bufbuild/protobuf';
import { type Timestamp, timestampFromMs, timestampMs } from '@bufbuild/protobuf/wkt';
import { BackupPeerService } from '@fleetmq/gen/broker/backup';
import { BackupService, type GetBackupStatusResponseSchema } from '@fleetmq/gen/client/backup';
import { isBackedUp } from '@fleetmq/metadata';
import { durationToProto } from '@fleetmq/metadata/wire';
import { type ServiceRoutes, typedRoutes } from '@fleetmq/rpc';
import { type BrokerId, DomainError } from '@fleetmq/shared';
import { chooseBackup, describeBackup, listStores, type Stores } from '../shell/backup/catalog.ts';
import { planRestore } from '../shell/backup/planning/planner.ts';
import { problemMessage } from '../shell/backup/problems.ts';
import { verifyBackup } from '../shell/backup/verifier.ts';
import { toPlain } from '../wire/backup/numbers.ts';
import { positionFromProto, positionToProto } from '../wire/backup/positions.ts';
import type { RpcContext } from './context.ts';
import { getErasureStatus, listDiskHolders } from './erasure-status.ts';

const laggingMax = 20;
const excludedMax = 1_000;
const progressMs = 200;

export function backupRoutes(context: RpcContext): ServiceRoutes {
  const { backup, image, localId, clock, random, assertServing } = context;
  const { coordinator, restores } = backup;
  const assertCoordinator = (): void => {
    assertServing();
    if (coordinator.isCoordinator) return;
    throw new DomainError('NOT_AVAILABLE', `broker ${localId} does not coordinate the backup`, { retryAfterMs: 100 });
  };
  const coordinated = (): Stores => {
    assertCoordinator();
    return backup.stores();
  };
  return typedRoutes(BackupService, {
    getBackupStatus: () => statusOf(context),
    getErasureStatus(request, { signal }) {
      assertCoordinator();
      return getErasureStatus(context, request, signal);
    },
    async syncBackup(_request, { signal }) {
      coordinated();
      backup.archive();
      await coordinator.sync(signal);
      return timeOf(backup);
    },
    async resumeBackup({ reclaim }, { signal }) {
      coordinated();
      backup.archive();
      await coordinator.resume(signal, reclaim);
      return timeOf(backup);
    },
    async listBackups(_request, { signal }) {
      const clusters = [];
      for (const each of await listStores(coordinated(), '', [], signal))
        clusters.push(await describeBackup(each, signal));
      return { clusters };
    },
    async *verifyBackup({ clusterId }, { signal }) {
      const chosen = await chooseBackup(coordinated(), { clusterId, topic: '', isOwnWanted: true }, [], signal);
      let isIntact = true;
      let sentAtMs = Number.NEGATIVE_INFINITY;
      for await (const { problems, ...counts } of verifyBackup(chosen, signal)) {
        isIntact &&= problems.length === 0;
        const isDue =
          problems.length > 0 ||
          counts.checkedObjects === counts.totalObjects ||
          clock.monotonicMs() - sentAtMs >= progressMs;
        if (!isDue) continue;
        sentAtMs = clock.monotonicMs();
        const figures = Object.fromEntries(Object.entries(counts).map(([name, count]) => [name, BigInt(count)]));
        yield { clusterId: chosen.archive.clusterId, ...figures, problems: problems.map(problemMessage) };
      }
      if (!isIntact && chosen.isOwn) await coordinator.repair(signal);
    },
    async planRestore({ time, config: settings, confirmOpen, ...request }, { signal }) {
      const refusesSecured = context.config.security.mode === 'open' && !confirmOpen;
      const wanted = {
        ...request,
        refusesSecured,
        timeMs: time && timestampMs(time),
        config: new Map(Object.entries(settings)),
      };
      const stores = coordinated();
      const localBytesMax = await backup.localHistoryBytesMax();
      const plan = await planRestore(wanted, {
        ...stores,
        localBytesMax,
        image,
        random,
        nowMs: clock.wallMs(),
        signal,
      });
      await backup.plans.savePlan(plan);
      return { ...(plan.summary && { summary: plan.summary }) };
    },
    async startRestore({ restoreId, partial }, { signal }) {
      coordinated();
      await restores.start(restoreId, partial, signal);
      return {};
    },
    getRestore({ restoreId }, { signal }) {
      coordinated();
      return restores.describe(restoreId, signal);
    },
  });
}

async function statusOf({
  backup,
  config,
  localId,
  image,
  assertServing,
}: RpcContext): Promise<MessageInitShape<typeof GetBackupStatusResponseSchema>> {
  const { coordinator, restores } = backup;
  assertServing();
  const { url, 'restore-url': restoreUrl = '', 'interval-ms': intervalMs, 'retention-ms': retentionMs } = config.backup;
  await backup.refresh();
  const { facts } = backup;
  const restoring = {
    restoreUrl,
    coordinatorId: localId,
    restoreIds: restores.unfinished,
    blockedRestoreIds: [...restores.blocked],
  };
  if (url === undefined) return restoreUrl === '' ? {} : restoring;
  const excluded = image.topics().flatMap((topic) => (isBackedUp(topic) ? [] : topic.name));
  return {
    url,
    ...restoring,
    ...timeOf(backup),
    lag: durationToProto(Math.ceil(backup.lagMs)),
    interval: durationToProto(intervalMs),
    retention: durationToProto(retentionMs),
    problem: backup.problem ?? '',
    held: coordinator.isHeld,
    expiryProblem: facts.expiryProblem ?? '',
    laggingPartitionCount: coordinator.lagging.length,
    laggingPartitions: coordinator.lagging.slice(0, laggingMax).map(problemMessage),
    unrestored: backup.identity.unrestored,
    empty: facts.isEmpty ?? false,
    sharesDisk: backup.sharesDisk,
    excludedTopics: excluded.sort().slice(0, excludedMax),
  };
}

function timeOf({ backupTimeMs }: RpcContext['backup']): { backupTime?: Timestamp } {
  return backupTimeMs > 0 ? { backupTime: timestampFromMs(backupTimeMs) } : {};
}

export function backupPeerRoutes(context: RpcContext): ServiceRoutes {
  const { backup, partitions, watch, groups, queues, transactions, assertServing } = context;
  const coordinators = [groups, queues.coordinators, transactions];
  return typedRoutes(BackupPeerService, {
    readWatermarks() {
      assertServing();
      const watermarks = [...partitions.all()].flatMap((replica) => {
        const { topicId, partition, state } = replica;
        if (state.leader?.servable !== true) return [];
        const { leaderEpoch, highWatermark } = state.leader;
        const idleOffsets = BigInt(Math.max(...coordinators.map((each) => each.idleOffsetsOf(replica))));
        return [{ topicId, partition, leaderEpoch, highWatermark: BigInt(highWatermark), idleOffsets }];
      });
      return { metadataVersion: BigInt(watch.version), watermarks };
    },
    async uploadPartitions(request, { signal }) {
      assertServing();
      const uploads = request.uploads.map(({ position, leaderEpoch, targetOffset }) => {
        if (position === undefined) throw new DomainError('INVALID_REQUEST', 'an upload has no position');
        return { position: positionFromProto(position), leaderEpoch, targetOffset: Number(targetOffset) };
      });
      const results = await backup.upload(
        { ...toPlain(request), uploads, archived: request.archived.map(toPlain) },
        signal,
      );
      return {
        results: results.map((result) => ({ ...result, position: positionToProto(result.position) })),
      };
    },
    async restorePartitions(request, { signal }) {
      assertServing();
      const restorer = await backup.restorerOf(request.restoreId, signal);
      const progress = restorer
        .poll(request)
        .map((each) => ({ ...each, restoredOffsets: BigInt(each.restoredOffsets) }));
      const copies = restorer.pollCopies(request);
      return {
        partitions: progress,
        problems: [restorer.problems, copies.problems].flatMap((each) => each.toMessages()),
        retrying: restorer.retrying || copies.retrying,
      };
    },
    listDiskHolders: (request, { signal }) => listDiskHolders(context, request, signal),
    readBackupFile: ({ name, firstByte }) => backup.files.readPart(name, firstByte),
    async copyBackupFile({ brokerId, name }) {
      assertServing();
      await backup.files.copyFrom(brokerId as BrokerId, name);
      return {};
    },
    async flushBackup({ brokerId }, { signal }) {
      assertServing();
      backup.archive();
      await backup.coordinator.flush(brokerId, signal);
      return {};
    },
    async restoreOffsets({ offsets, metadataVersion }, { signal }) {
      await watch.waitForVersion(Number(metadataVersion), signal);
      const stored = Array.from(
        Map.groupBy(offsets.map(toPlain), ({ groupId }) => groupId),
        async ([groupId, own]) => {
          const host = await groups.hostOf(groupId, 'internal');
          await host.call((coordinator, moment) => coordinator.restore(groupId, own, moment));
        },
      );
      await Promise.all(stored);
      return {};
    },
    async restoreQueue({ topicId, firstSlot, values, metadataVersion }, { signal }) {
      await watch.waitForVersion(Number(metadataVersion), signal);
      await queues.restore(topicId, firstSlot, values);
      return {};
    },
  });
}
