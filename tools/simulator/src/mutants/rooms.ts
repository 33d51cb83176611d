/** Mutants of membership, revocation, the key index and erasing. */
import { Partitions, type Replica } from '@fleetmq/broker/sim';
import { MemberTable, SubjectRows, Upstreams } from '@fleetmq/gateway/sim';
import { KeyIndex } from '@fleetmq/log';
import { Erasures, Log } from '@fleetmq/log/sim';
import { MetadataImage } from '@fleetmq/metadata';
import { rooms, topics } from '../fleet/rooms/seed.ts';
import type { FleetMutant } from './fleet-mutant.ts';
import { method, patch, patchGetter, together } from './mutant.ts';

const staleLeader = rooms(3);
const noBrokers = rooms(6);

/** Applies a patch that needs to know which replica a log belongs to. */
function withReplicas(apply: (replicas: WeakMap<object, Replica>) => () => void): () => void {
  const replicas = new WeakMap<object, Replica>();
  const undo = method(Partitions.prototype, 'all').withAnswer((all) => {
    const list = [...all];
    for (const replica of list) if (replica.log !== undefined) replicas.set(replica.log, replica);
    return list.values();
  });
  return together(undo, apply(replicas));
}

export const roomMutants: readonly FleetMutant[] = [
  {
    name: 'membership-ignores-tombstones',
    about: "a gateway does not apply the removals in a table's feed",
    caughtBy: 'a removal ends access',
    fixed: noBrokers,
    apply: () =>
      method(SubjectRows.prototype, 'follow').withArguments(([row, erased]) => [{ ...row, isRemoved: false }, erased]),
  },
  {
    name: 'unconfirmed-rows-grant',
    about: 'the copy of a table does not age while its confirmations fail',
    caughtBy: 'a removal ends access',
    fixed: noBrokers,
    apply: () =>
      // The sweep calls this every 500 ms.
      method(MemberTable.prototype, 'shrinkTo').withArguments((args, table) => {
        if (table.problem !== undefined) table.confirmedAtMs += 500;
        return args;
      }),
  },
  {
    name: 'denies-without-confirmation',
    about: "a gateway denies a key without checking the table's end",
    caughtBy: 'a member is never denied',
    fixed: noBrokers,
    apply: () =>
      method(MemberTable.prototype, 'load').withArguments((args, table) => {
        table.confirmedAtMs = Number.POSITIVE_INFINITY;
        return args;
      }),
  },
  {
    name: 'former-leader-confirms',
    about: "a gateway confirms its copy at a leader without asking the controllers' quorum",
    caughtBy: 'a member is never denied',
    fixed: staleLeader,
    apply: () => patch(Upstreams.prototype, 'reachLatest', () => async () => true),
  },
  {
    name: 'copy-outlives-tombstones',
    about: 'a gateway keeps its copy of a table after an outage in which tombstones have expired',
    caughtBy: 'a removal ends access',
    fixed: noBrokers,
    apply: () =>
      patch(
        MemberTable.prototype,
        'close',
        () =>
          function (this: MemberTable) {
            // The next confirmation then finds no gap.
            this.confirmedAtMs = Number.POSITIVE_INFINITY;
          },
      ),
  },
  {
    name: 'revocation-ignored',
    about: "a subject's revocation is stored, but never found",
    caughtBy: 'a revocation ends access',
    fixed: noBrokers,
    apply: () =>
      patch(Object.getPrototypeOf(new MetadataImage().security.revokedSubjects), 'get', () => () => undefined),
  },
  {
    name: 'lookups-ignore-markers',
    about: 'the key index returns erased records until their bytes are removed',
    caughtBy: 'an erased record is not served by key',
    fixed: noBrokers,
    apply: () => patch(Erasures.prototype, 'cover', () => async () => false),
  },
  {
    name: 'lost-index-file-is-empty',
    about: 'the offsets of a lost index file count as indexed',
    caughtBy: 'reads by key equal the log',
    fixed: staleLeader,
    apply: () =>
      withReplicas((replicas) =>
        patchGetter(KeyIndex.prototype, 'runs', (runs, { source }) => {
          if (replicas.get(source.log)?.topic !== topics.messages) return runs;
          for (const [index, run] of runs.entries()) run.from = runs[index - 1]?.to ?? 0;
          return runs;
        }),
      ),
  },
  {
    name: 'followers-keep-erased-records',
    about: 'only leaders remove the bytes of erased records',
    caughtBy: 'erased records leave every disk',
    fixed: noBrokers,
    apply: () =>
      withReplicas((replicas) =>
        method(Log.prototype, 'applyErasures').withArguments(([request], log) => [
          replicas.get(log)?.state.leader === undefined ? { ...request, delayMs: Number.POSITIVE_INFINITY } : request,
        ]),
      ),
  },
];
