/** BackupService, which gateways forward to the backup coordinator, and BackupPeerService. Both are internal here. */
import { timestampFromMs, timestampMs } from '@bufbuild/protobuf/wkt';
import { ArchivePositionSchema } from '@fleetmq/gen/broker/archive';
import { BackupPeerService } from '@fleetmq/gen/broker/backup';
import { BackupService } from '@fleetmq/gen/client/backup';
import { durationToProto } from '@fleetmq/metadata/wire';
import { DomainError } from '@fleetmq/shared';
import { type ServiceRoutes, typedRoutes } from '@fleetmq/shared/runtime';
import type { Archive } from '../shell/backup/archive.ts';
import { chooseBackup, describeBackup, listBackups } from '../shell/backup/catalog.ts';
import { planRestore } from '../shell/backup/planner.ts';
import { problemMessage } from '../shell/backup/problems.ts';
import { verifyBackup } from '../shell/backup/verifier.ts';
import { fromPlain, toPlain } from '../wire/backup/numbers.ts';
import type { RpcContext } from './context.ts';

const laggingMax = 20;
const progressMs = 200;

export function backupRoutes({
  backup,
  config,
  image,
  localId,
  clock,
  random,
  assertServing,
}: RpcContext): ServiceRoutes {
  const { coordinator, restores } = backup;
  const coordinated = (): Archive => {
    assertServing();
    if (coordinator.isCoordinator) return backup.archive();
    throw new DomainError('NOT_AVAILABLE', `broker ${localId} does not coordinate the backup`, { retryAfterMs: 100 });
  };
  const timeOf = () => backup.backupTimeMs > 0 && { backupTime: timestampFromMs(backup.backupTimeMs) };
  return typedRoutes(BackupService, {
    getBackupStatus() {
      assertServing();
      const { url, 'interval-ms': intervalMs, 'retention-ms': retentionMs } = config.backup;
      if (url === undefined) return {};
      return {
        url,
        coordinatorId: localId,
        ...timeOf(),
        lag: durationToProto(Math.ceil(backup.lagMs)),
        interval: durationToProto(intervalMs),
        retention: durationToProto(retentionMs),
        problem: coordinator.problem ?? '',
        laggingPartitionCount: coordinator.lagging.length,
        laggingPartitions: coordinator.lagging.slice(0, laggingMax).map(problemMessage),
        restoreIds: restores.unfinished,
        blockedRestoreIds: [...restores.blocked],
      };
    },
    async syncBackup(_request, { signal }) {
      coordinated();
      await coordinator.sync(signal);
      return { ...timeOf() };
    },
    async listBackups(_request, { signal }) {
      const own = coordinated();
      const clusters = [];
      for (const each of await listBackups(own, signal))
        clusters.push(await describeBackup(each, each.archive.clusterId === own.clusterId, signal));
      return { clusters };
    },
    async *verifyBackup({ clusterId }, { signal }) {
      const own = coordinated();
      const chosen = await chooseBackup(own, { clusterId, topic: '', isOwnWanted: true }, [], signal);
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
      if (!isIntact && chosen.archive.clusterId === own.clusterId) await coordinator.repair(signal);
    },
    async planRestore({ time, config: settings, ...request }, { signal }) {
      const wanted = { ...request, timeMs: time && timestampMs(time), config: new Map(Object.entries(settings)) };
      const plan = await planRestore(wanted, { own: coordinated(), image, random, nowMs: clock.wallMs(), signal });
      await restores.savePlan(plan, signal);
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

export function backupPeerRoutes({
  backup,
  partitions,
  watch,
  groups,
  queues,
  assertServing,
}: RpcContext): ServiceRoutes {
  return typedRoutes(BackupPeerService, {
    readWatermarks() {
      assertServing();
      const watermarks = [...partitions.all()].flatMap(({ topicId, partition, state: { leader } }) => {
        if (leader?.servable !== true) return [];
        return [{ topicId, partition, leaderEpoch: leader.leaderEpoch, highWatermark: BigInt(leader.highWatermark) }];
      });
      return { metadataVersion: BigInt(watch.version), watermarks };
    },
    async uploadPartitions(request, { signal }) {
      assertServing();
      const uploads = request.uploads.map(({ position, leaderEpoch, targetOffset }) => {
        if (position === undefined) throw new DomainError('INVALID_REQUEST', 'an upload has no position');
        return { position: toPlain(position), leaderEpoch, targetOffset: Number(targetOffset) };
      });
      const results = await backup.upload(
        { ...toPlain(request), uploads, archived: request.archived.map(toPlain) },
        signal,
      );
      return {
        results: results.map((result) => ({ ...result, position: fromPlain(ArchivePositionSchema, result.position) })),
      };
    },
    async restorePartitions(request, { signal }) {
      assertServing();
      const restorer = await backup.restorerOf(request.restoreId, signal);
      const progress = restorer
        .poll(request)
        .map((each) => ({ ...each, restoredOffsets: BigInt(each.restoredOffsets) }));
      return { partitions: progress, problems: restorer.problems.toMessages(), retrying: restorer.retrying };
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
