/**
 * Reads group events from the log in which coordinators store their members, so an event is sent only once it is
 * committed, and none is lost when a coordinator fails over. The gateway reads that log on its own behalf. It reads
 * from the start, because a member's previous record is needed to determine what a new one changed.
 */
import { fromBinary } from '@bufbuild/protobuf';
import { IsolationLevel } from '@fleetmq/gen/client/consumer';
import { RecordSchema } from '@fleetmq/gen/common/types';
import { groupsTopic } from '@fleetmq/metadata';
import type { Rights } from '@fleetmq/security';
import { ownCallValues } from '@fleetmq/security/gate';
import type { ClusterChange } from '../../domain/query/cluster-changes.ts';
import type { FetchContext } from '../fetch/fetch-calls.ts';
import { MemberChanges } from './member-changes.ts';
import { Scanner, type ScannerDeps } from './scanner.ts';

const waitMs = 2_000;
const matchesMax = (): number => 1_000;

/** Resolves once every later change is certain to be delivered. */
export async function subscribeToGroups(
  deps: ScannerDeps,
  { signal, draining }: FetchContext,
  rights: Rights,
): Promise<AsyncGenerator<ClusterChange>> {
  // The gateway needs this package for nothing else, so it does not load it at startup.
  const { decodeGroupRecord, memberKeyPrefix } = await import('@fleetmq/coordinator');
  const { upstreams } = deps;
  const context = { signal, draining, deadlineMs: undefined, header: () => undefined, values: ownCallValues() };
  // Most of the log is offset commits, which the evaluator leaves out.
  const query = { filter: `key.startsWith(${JSON.stringify(memberKeyPrefix)})`, select: [], groupBy: [], windowMs: 0 };
  const open = (mode: 'follow' | 'live'): Promise<Scanner> =>
    Scanner.open(deps, { context, clientId: 'group-events', charge: () => 0 }, query, {
      topics: [groupsTopic],
      partitions: [],
      start: undefined,
      until: undefined,
      token: new Uint8Array(0),
      mode,
      // Members are not stored in transactions, and an open offset commit must not delay their events.
      isolationLevel: IsolationLevel.READ_UNCOMMITTED,
    });
  const exists = (): boolean => upstreams.image.topicByName(groupsTopic) !== undefined;
  await upstreams.lookFor([{ topic: groupsTopic, partition: 0 }]);
  const opened = exists() ? await open('follow') : undefined;

  return (async function* () {
    // The first group creates the topic, and then all of its records are new.
    while (!exists() && !signal.aborted) await upstreams.pause(waitMs, signal, (wake) => upstreams.onChange(wake));
    const scanner = opened ?? (await open('live'));
    const members = new MemberChanges((topic) => rights.allows('DESCRIBE', 'topic', topic));
    while (!draining.aborted) {
      if (scanner.isAtEnd) scanner.goLive();
      await scanner.read({ matchesMax, waitMs });
      for (let next = scanner.take(); next !== undefined; next = scanner.take()) {
        const { key = new Uint8Array(0), value } = fromBinary(RecordSchema, next.match.content as Uint8Array);
        const change = members.apply(decodeGroupRecord({ key, value }));
        if (change !== undefined && scanner.isLive) yield change;
      }
    }
  })();
}
