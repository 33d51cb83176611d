/** The code of views and presence that is loaded on demand: see `rpc/parts.ts`. */
import type { Metadata } from '../rpc/metadata.ts';
import { consumerSource, type RecordReader } from './consumer-source.ts';
import { PresenceRun } from './presence-run.ts';
import type { Runners } from './runners.ts';
import { ViewRun } from './view-run.ts';

export function runnersOf(client: RecordReader, metadata: Metadata, recoveries: Set<() => void>): Runners {
  return {
    view: (options, run) => new ViewRun(options, run, consumerSource(client)),
    presence: (target, own, run) => new PresenceRun(target, own, { ...run, client, metadata, recoveries }),
  };
}
