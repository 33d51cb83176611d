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
  /** The index of the command's log entry. It becomes the metadata version, and the epoch of a registering broker. */
  readonly index: LogIndex;
  /** The leader's wall-clock time when it proposed the command. Commands see no other clock. */
  readonly timestampMs: number;
}

export interface Applied<Result> {
  readonly events: readonly MetadataEvent[];
  readonly result: Result;
}

/** A topic and its partitions, sorted by number. */
export interface TopicAnswer {
  readonly topic: TopicImage;
  readonly partitions: readonly PartitionImage[];
  /** The metadata version that this reflects. */
  readonly version: MetadataVersion;
}

/** The cluster-wide metadata, including the cluster's settings. */
export type ClusterAnswer = Pick<MetadataImage, 'cluster' | 'version'>;

/** The metadata.version that is in use. */
export function metadataLevel({ cluster }: MetadataView): number {
  return levelOf(cluster.features, 'metadata.version');
}
