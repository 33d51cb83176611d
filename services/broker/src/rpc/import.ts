/** ImportService, which gateways forward to a partition's leader, a group's coordinator or any broker. */
import { type ImportRef, ImportService, type ImportSpace } from '@fleetmq/gen/client/import';
import { type ServiceRoutes, typedRoutes } from '@fleetmq/rpc';
import { toOffset } from '@fleetmq/shared';
import { checkImportedOffsets } from '../domain/import.ts';
import { ImportedPartitions } from '../shell/import/imported-partitions.ts';
import { ImportedTopics } from '../shell/import/imported-topics.ts';
import { LateAppends } from '../shell/import/late-appends.ts';
import { importEndsOf, importedOffsetsOf, importRangeOf, importTargetOf } from '../wire/import.ts';
import type { RpcContext } from './context.ts';

export function importRoutes(context: RpcContext): ServiceRoutes {
  const { watch, image, groups } = context;
  const topics = new ImportedTopics(context);
  const importedPartitions = new ImportedPartitions({ ...context, topics });
  const lateAppends = new LateAppends({ ...context, topics });
  /** Returns the import's ID, once this broker knows as much as the caller. */
  const admit = async (ref: ImportRef | undefined, signal: AbortSignal): Promise<string> => {
    await watch.waitForVersion(Number(ref?.metadataVersion ?? 0), signal);
    return ref?.importId ?? '';
  };
  return typedRoutes(ImportService, {
    async listImports({ includeFinished, includeSpace }) {
      await topics.catchUp();
      const space = includeSpace ? await listSpace(context) : [];
      const finishedTopics = includeFinished ? topics.list('opened') : [];
      return { topics: topics.list('closed'), finishedTopics, space, metadataVersion: BigInt(watch.version) };
    },
    async createImportTopic(request, { signal }) {
      return { metadataVersion: await topics.create(await admit(request.ref, signal), request, signal) };
    },
    async syncImport(request, { signal }) {
      const target = { ...importTargetOf(request), importId: await admit(request.ref, signal), signal };
      if (request.late) return { endOffset: BigInt(await lateAppends.position(target)) };
      const extent = await importedPartitions.sync(
        target,
        toOffset(request.startOffset),
        toOffset(request.compactableOffset),
      );
      return Object.fromEntries(Object.entries(extent).map(([name, value]) => [name, BigInt(value)]));
    },
    async appendImport(request, { signal }) {
      const target = { ...importTargetOf(request), importId: await admit(request.ref, signal), signal };
      if (request.late) {
        await lateAppends.append(target, importRangeOf(request));
        return {};
      }
      const { recordCount, checksum } = await importedPartitions.append(target, importRangeOf(request));
      return { stored: { recordCount: BigInt(recordCount), checksum } };
    },
    async importOffsets(request, { signal }) {
      const { groupId } = request;
      const importId = await admit(request.ref, signal);
      const offsets = importedOffsetsOf(request);
      checkImportedOffsets(importId, offsets, image);
      const host = await groups.hostOf(groupId, 'internal');
      await host.call((coordinator, moment) => coordinator.restore(groupId, offsets, moment));
      return {};
    },
    async finishImport(request, { signal }) {
      const importId = await admit(request.ref, signal);
      return { metadataVersion: await topics.finish(importId, request.topics, importEndsOf(request), signal) };
    },
  });
}

async function listSpace({ image, importSpace }: RpcContext): Promise<Omit<ImportSpace, '$typeName' | '$unknown'>[]> {
  const active = image.brokers().filter(({ state }) => state === 'active');
  const reports = active.map(async ({ brokerId }) => {
    const space = await importSpace.of(brokerId);
    return space === undefined
      ? []
      : [{ brokerId, freeBytes: BigInt(space.freeBytes), usedBytes: BigInt(space.usedBytes) }];
  });
  return (await Promise.all(reports)).flat();
}
