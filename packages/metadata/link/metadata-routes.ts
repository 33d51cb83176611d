/**
 * Implements MetadataService on top of a metadata watch, for both brokers and gateways. It checks the version, waits if
 * the caller asks it to, and responds from the image with the addresses of one kind of listener. It reports a topic or
 * partition as missing only after checking the latest metadata.
 */
import type { HandlerContext, ServiceImpl } from '@connectrpc/connect';
import type { MetadataService } from '@fleetmq/gen/client/metadata';
import type { ErrorCode } from '@fleetmq/gen/common/errors';
import type { ListenerName } from '@fleetmq/metadata';
import {
  brokerListAnswer,
  checkVersion,
  clusterMetadataAnswer,
  listTopicsAnswer,
  partitionLeaderAnswer,
  schemaAnswer,
  type TopicAccess,
  topicMetadataAnswer,
} from '@fleetmq/metadata/wire';
import { type Clock, DomainError, errorName, isGone, type Timers, toSafeInteger } from '@fleetmq/shared';
import type { LatestMetadata } from './latest-metadata.ts';
import type { MetadataWatch } from './metadata-watch.ts';

export interface MetadataRoutesOptions {
  readonly watch: Pick<MetadataWatch, 'image' | 'leaderId' | 'controllers' | 'ageMs' | 'waitForVersion'>;
  readonly latest: Pick<LatestMetadata, 'reach'>;
  readonly timers: Timers;
  /** A gateway's clock, whose time it reports with topic metadata. */
  readonly gatewayClock?: Clock;
  /** A gateway's check of which nodes it can reach. */
  readonly reachability?: { check(): Promise<{ unreachableBrokerIds: number[]; controllersUnreachable: boolean }> };
  /** The listener whose broker addresses the responses contain. */
  readonly listener: ListenerName;
  readonly securityMode: string;
  readonly serverVersion: string;
  /** By default, every caller sees every topic. */
  readonly accessOf?: (context: HandlerContext) => TopicAccess;
  /** The longest wait for min_metadata_version, and for the initial metadata. Default 5 s. */
  readonly waitMaxMs?: number;
}

export function metadataRoutes(options: MetadataRoutesOptions): ServiceImpl<typeof MetadataService> {
  const { watch, latest, listener, accessOf } = options;
  const { image } = watch;
  const enter = async (request: Parameters<typeof checkVersion>[0], context: HandlerContext) => {
    checkVersion(request);
    await reachVersion(options, 1, context);
  };
  const ofNewest = async <Answer>(answer: () => Answer, lacks: (answer: Answer) => boolean): Promise<Answer> => {
    const first = answer();
    if (!lacks(first)) return first;
    await latest.reach();
    return answer();
  };
  return {
    async getTopicMetadata(request, context) {
      const minVersion = toSafeInteger<number>(request.minMetadataVersion, 'min_metadata_version');
      await enter(request.version, context);
      const isOurs = request.clusterId === '' || request.clusterId === image.cluster.clusterId;
      if (isOurs) await reachVersion(options, minVersion, context);
      const answer = await ofNewest(
        () => topicMetadataAnswer(image, request, listener, accessOf?.(context)),
        ({ topics }) => topics.some(isMissing),
      );
      return { ...answer, gatewayTimeMs: BigInt(Math.floor(options.gatewayClock?.wallMs() ?? 0)) };
    },
    async listTopics(request, context) {
      await enter(request.version, context);
      return listTopicsAnswer(image, request, accessOf?.(context));
    },
    async getBrokerList(request, context) {
      await enter(request.version, context);
      return brokerListAnswer(image, listener);
    },
    async getPartitionLeader(request, context) {
      await enter(request.version, context);
      return ofNewest(() => partitionLeaderAnswer(image, request, listener, accessOf?.(context)), isMissing);
    },
    async getSchema(request, context) {
      await enter(request.version, context);
      // Another server may have added or deleted a version a moment ago.
      await latest.reach();
      return schemaAnswer(image, request);
    },
    async getClusterMetadata(request, context) {
      await enter(request.version, context);
      const unreachable = request.checkReachability ? await options.reachability?.check() : undefined;
      const answer = clusterMetadataAnswer(image, {
        listener,
        controllers: knownControllers(options),
        controllerLeaderId: watch.leaderId,
        securityMode: options.securityMode,
        serverVersion: options.serverVersion,
        ageMs: watch.ageMs(),
      });
      return { ...answer, ...unreachable };
    },
  };
}

function isMissing({ errorCode }: { readonly errorCode: ErrorCode }): boolean {
  return isGone({ code: errorName(errorCode) });
}

async function reachVersion(options: MetadataRoutesOptions, version: number, context: HandlerContext): Promise<void> {
  const { watch, timers, waitMaxMs = 5_000 } = options;
  const { image } = watch;
  if (version <= image.version) return;
  const late = new AbortController();
  // The caller should get the reason instead of its own timeout.
  const waitMs = Math.min(waitMaxMs, 0.9 * Math.max(0, context.timeoutMs() ?? Number.POSITIVE_INFINITY));
  const timer = timers.after(waitMs, () => {
    const text =
      image.version === 0
        ? 'this server has no metadata yet: try again, or see its log for the reason, such as a lost majority of the controllers or an unfinished migration'
        : `this server's metadata is at version ${image.version} and has not reached ${version}: try again`;
    late.abort(new DomainError('NOT_AVAILABLE', text));
  });
  try {
    await watch.waitForVersion(version, AbortSignal.any([context.signal, late.signal]));
  } finally {
    timer.cancel();
  }
}

/** Returns the controllers sorted by ID. A leader whose address is unknown is listed without one. */
function knownControllers({ watch }: MetadataRoutesOptions): { controllerId: number; host: string; port: number }[] {
  const known = new Map<number, { controllerId: number; host: string; port: number }>();
  if (watch.leaderId !== 0) known.set(watch.leaderId, { controllerId: watch.leaderId, host: '', port: 0 });
  for (const { controllerId, host, port } of watch.controllers) {
    if (controllerId !== undefined && !known.get(controllerId)?.port)
      known.set(controllerId, { controllerId, host, port });
  }
  return [...known.values()].sort((left, right) => left.controllerId - right.controllerId);
}
