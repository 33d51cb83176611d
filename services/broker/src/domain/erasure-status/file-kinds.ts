/**
 * Every kind of file and object that a cluster stores, and whether it can hold users' data: the values and headers of records, and
 * the values, errors and results of jobs. Keys and IDs are not counted, and the guide to erasing says which of them remain.
 *
 * A file that has no row may hold anything, so the status of an erasure lists it. A test requires a row for all that the shop creates.
 */

/** A node's data directory, the directory that `fleetmq server` keeps its nodes in, or the backup's store. */
export type Place = 'broker' | 'controller' | 'gateway' | 'server' | 'store';

export interface FileKind {
  readonly places: readonly Place[];
  /** Matches the whole path within the place. */
  readonly path: RegExp;
  /** Undefined if it cannot hold users' data. */
  readonly data?: {
    /** The kind of holder as which the status lists it. */
    readonly holder: string;
    /** How and by when the data leaves. */
    readonly leaves: string;
  };
}

const nodes: readonly Place[] = ['broker', 'controller', 'gateway', 'server'];
const logName = '[0-9a-f]{32}-\\d+';
const log = `partitions/${logName}/`;
const restore = '\\d+-[0-9a-f]{8}';
const cluster = '[^/]+/';

function kind(places: Place | readonly Place[], path: string, holder?: string, leaves = ''): FileKind {
  // A name that ends in ~ is the temporary file of an atomic write, which leaves with that file.
  return { places: [places].flat(), path: new RegExp(`^(${path})~?$`), ...(holder && { data: { holder, leaves } }) };
}

const fileKinds: readonly FileKind[] = [
  kind(nodes, 'meta\\.json|lock|lock-owner\\.json|last-run\\.json'),
  kind('server', 'cluster\\.json|security/[^/]+'),
  kind('controller', 'raft/.+|disk-reserve'),
  kind('broker', 'metadata-version|deletion-paused|probe|watermarks|clean'),
  kind('broker', `${log}(checkpoint|epochs|compaction|erasure|markers|swap|seed|salvage|unclean-\\d+)`),
  kind('broker', `${log}(\\d{20}\\.(index|producers)|keys/(enabled|\\d+\\.keys))`),
  kind(
    'broker',
    `${log}\\d{20}\\.log`,
    'disk',
    "A pass rewrites the segment within the topic's lag, or the log is deleted.",
  ),
  kind(
    'broker',
    `${log}\\d{20}\\.(cleaned|repaired)`,
    'disk',
    'It replaces its segment, or is deleted when the pass fails or the log opens.',
  ),
  kind('broker', 'journal/state'),
  kind(
    'broker',
    'journal/[01]\\.journal',
    'disk',
    'It is emptied before a replica confirms a removal, and at the first compaction check after a log has left or the broker has crashed.',
  ),
  kind('broker', `strays/${logName}\\.\\d+(/.+)?`, 'set-aside', 'It is deleted after an hour.'),
  kind('broker', `kept/${logName}\\.[^/]+(/.+)?`, 'set-aside', 'An operator must delete it.'),
  kind('broker', `backup/(store|divergence|location|origin|(edition|heartbeats)-\\d+|${restore}\\.record)`),
  kind(
    'broker',
    `backup/${restore}\\.plan`,
    'restore-plan',
    'Only a plan of a release before 0.8.0 has the state of queues. It is deleted after backup.retention-ms, but at least a day.',
  ),
  // Only 0.8.0 writes `probe`.
  kind(
    'store',
    `claims/.+|${cluster}(term|probe|points/[\\d-]+\\.(complete|partial)|metadata/[\\d-]+|heartbeats/[\\da-f-]+)`,
  ),
  kind(
    'store',
    `${cluster}chunks/${logName}-[\\d-]+r?`,
    'backup',
    'It is rewritten once in each period, and the original expires with its last restore point.',
  ),
  kind(
    'store',
    `${cluster}tails/[\\d-]+`,
    'backup',
    'It expires with its last restore point, once its records are in chunks.',
  ),
  kind(
    'store',
    `${cluster}restores/${restore}\\.(plan|record)`,
    'backup',
    'It was written before erasures could be followed, and expires with the restore points of that time.',
  ),
  kind('store', `${cluster}remote/${logName}/[^/]+`, 'tiered', 'Retention or delete-records deletes it as a whole.'),
  kind(
    'store',
    '\\.tmp/[\\da-f-]{36}',
    'backup',
    "A crash has left it in a store that is a directory. The store's first write after a day deletes it.",
  ),
];

export function kindOf(place: Place, path: string): FileKind | undefined {
  return fileKinds.find((each) => each.places.includes(place) && each.path.test(path));
}
