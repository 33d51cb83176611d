/** What clients and servers agree on about end users, whose tokens have a subject or key grants. */

/** Begins an end user's token, so that a client knows without a call that it must write with Publish. */
export const endUserTokenPrefix = 'usr_';

/** The header in which a gateway records the subject that wrote a record. */
export const subjectHeader = 'fleetmq-subject';

/** The header with the ID by which a queue knows an end user's job, which differs from everyone else's IDs. */
export const scopedIdHeader = 'fleetmq-scoped-id';

/** Whole keys and key prefixes, each in the form of `toLatin1`. */
export interface KeySelection {
  readonly keys: ReadonlySet<string>;
  readonly prefixes: readonly string[];
}

export function selectsKey({ keys, prefixes }: KeySelection, key: string): boolean {
  return keys.has(key) || prefixes.some((prefix) => key.startsWith(prefix));
}

/** The most feeds that one OpenFeeds or Watch runs at a time. */
export const feedsPerStreamMax = 1_000;

/** The most characters of JSON in a tab's state in a room. */
export const stateLengthMax = 1_000;
