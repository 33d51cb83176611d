/**
 * Serves WatchMetadata from pre-encoded pieces, so that each change is encoded once and all watchers get the same
 * bytes.
 */
import type { WatchMetadataRequest } from '@fleetmq/gen/controller/cluster';
import { isSecuredData, type MetadataImage, unsupportedFeature } from '@fleetmq/metadata';
import { checkVersion } from '@fleetmq/metadata/wire';
import { DomainError, toSafeInteger } from '@fleetmq/shared';
import { requireRecentRelease } from '../domain/feature-levels.ts';
import type { GatewayWatches } from '../shell/metadata/gateway-watches.ts';
import type { MetadataFeed } from '../shell/metadata/metadata-feed.ts';
import type { ClusterName } from '../shell/quorum/cluster-name.ts';
import { toMap } from '../wire/commands.ts';
import { encodeWatchMessage } from '../wire/watch.ts';

export interface WatchMetadataOptions {
  readonly image: () => MetadataImage;
  readonly feed: MetadataFeed;
  readonly gateways: GatewayWatches;
  readonly clusterName: Pick<ClusterName, 'refuseOther'>;
  /** Whether this controller runs in open mode. */
  readonly isOpen: boolean;
  /** Aborts when the server closes, which ends the watches. */
  readonly stopping: AbortSignal;
}

export async function* watchMetadata(
  { image, feed, gateways, clusterName, isOpen, stopping }: WatchMetadataOptions,
  request: WatchMetadataRequest,
  callSignal: AbortSignal,
): AsyncGenerator<Uint8Array[]> {
  checkVersion(request.version);
  clusterName.refuseOther(request.clusterId);
  const fromVersion = toSafeInteger<number>(request.fromVersion, 'from_version');
  const fromStamp = toSafeInteger<number>(request.fromStamp, 'from_stamp');
  const signal = AbortSignal.any([callSignal, stopping]);
  const known = toMap(request.features);
  const watcher = request.watcher.slice(0, 64);
  requireRecentRelease(watcher, known);
  using _counted = gateways.add({ watcher, features: known });
  for await (const message of feed.watch({ fromVersion, fromStamp, watcher }, signal)) {
    // Check before every message, because a feature level can be raised during the watch. Version 0 has no metadata.
    const why = message.version === 0 ? undefined : unsupportedFeature(image().cluster.features, known);
    if (why !== undefined) throw new DomainError('UNSUPPORTED_VERSION', `the watcher is too old: ${why}`);
    // The token keys must not leave an open controller, and the other nodes would stop if they saw them.
    if (isOpen && message.version > 0 && isSecuredData(image().security))
      throw new DomainError('NOT_AVAILABLE', 'the controllers have not opened the secured data yet');
    yield encodeWatchMessage(message);
  }
  stopping.throwIfAborted();
}
