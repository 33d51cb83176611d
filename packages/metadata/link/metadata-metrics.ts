/** Metrics about a broker's or gateway's copy of the metadata. */
import type { MetadataWatch } from './metadata-watch.ts';

/** The part of a metrics registry that is used here. */
interface Gauges {
  observed(options: { readonly name: string; readonly help: string }, read: () => number): void;
}

export function addMetadataMetrics(metrics: Gauges, watch: Pick<MetadataWatch, 'version' | 'ageMs'>): void {
  metrics.observed(
    {
      name: 'fleetmq_metadata_version',
      help: "Version of this node's copy of the metadata, which is not the feature level.",
    },
    () => {
      return watch.version;
    },
  );
  metrics.observed(
    {
      name: 'fleetmq_metadata_age_seconds',
      help: 'Time since the last message from a controller, or -1 if there has been none.',
    },
    () => (Number.isFinite(watch.ageMs()) ? watch.ageMs() / 1_000 : -1),
  );
}
