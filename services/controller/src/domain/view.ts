/**
 * The inputs and outputs of the rules: a read-only metadata image, the command's position in the log, and events. The
 * state machine (`shell/metadata/state-machine.ts`) owns the image, and nothing else applies events to it.
 */
import {
  levelOf,
  type MetadataEvent,
  type MetadataImage,
  type PartitionImage,
  type TopicImage,
} from '@fleetmq/metadata';
import type { LogIndex, MetadataVersion } from '@fleetmq/shared';

export type MetadataView = Omit<MetadataImage, 'apply'>;

export interface ApplyContext {
  /** Index of the command's log entry: the metadata version that it leads to, and the epoch of a broker that registers. */
  readonly index: LogIndex;
  /** When the leader proposed it, by the leader's wall clock: the only clock that commands see. */
  readonly timestampMs: number;
}

export interface Applied<Result> {
  readonly events: readonly MetadataEvent[];
  readonly result: Result;
}

/** A topic with its partitions, by number. */
export interface TopicAnswer {
  readonly topic: TopicImage;
  readonly partitions: readonly PartitionImage[];
  /** As of this version. */
  readonly version: MetadataVersion;
}

/** The cluster's own settings, among the rest of what belongs to no topic. */
export type ClusterAnswer = Pick<MetadataImage, 'cluster' | 'version'>;

/** The metadata.version that is in use. */
export function metadataLevel({ cluster }: MetadataView): number {
  return levelOf(cluster.features, 'metadata.version');
}
