/** Mutants of offset commits inside transactions. */
import { CoordinatorHost } from '@fleetmq/broker/sim';
import { GroupCoordinator } from '@fleetmq/coordinator';
import type { FleetSeedPart } from '../../fleet/seed.ts';
import type { FleetMutant } from '../fleet-mutant.ts';
import { method, patch } from '../mutant.ts';

/** Members that transform records, join and leave, and occasionally abort. */
const busy: FleetSeedPart = {
  transactionalIds: 0,
  groupMembers: 3,
  transforms: true,
  partitions: 3,
  transactionTimeoutMs: 2_000,
  doubledRate: 0.3,
  fleetFaults: ['pause-leader', 'isolate-leader', 'kill'],
  faultLastsMs: 2_000,
};

export const exactlyOnceMutants: readonly FleetMutant[] = [
  {
    name: 'aborted-offsets-count',
    about: "a transaction's offsets take effect whether it commits or aborts",
    caughtBy: 'each input is in the output once',
    fixed: busy,
    apply: () =>
      method(GroupCoordinator.prototype, 'endTransaction').withArguments(([groupId, end]) => {
        return [groupId, { ...end, isCommitted: true }];
      }),
  },
  {
    name: 'offsets-count-at-once',
    about: 'offsets take effect before their transaction has ended (J17)',
    caughtBy: 'each input is in the output once',
    fixed: busy,
    apply: () =>
      method(GroupCoordinator.prototype, 'commit').withArguments(([{ transaction: _, ...request }, moment]) => {
        return [request, moment];
      }),
  },
  {
    name: 'late-ends-take-later-offsets',
    about: 'a delayed end of a transaction drops the offsets of the next one (J20)',
    caughtBy: 'each input is in the output once',
    seed: 3,
    fixed: busy,
    apply: () =>
      method(GroupCoordinator.prototype, 'endTransaction').withArguments(([groupId, end]) => {
        return [groupId, { ...end, nextEpoch: Number.MAX_SAFE_INTEGER }];
      }),
  },
  {
    name: 'staged-offsets-lost-with-their-coordinator',
    about: 'a new coordinator does not know of offsets whose transaction is open (J17)',
    caughtBy: 'the state of a coordinator is that of its log',
    fixed: busy,
    apply: () =>
      patch(CoordinatorHost, 'load', (real) => (options) => {
        const decode: typeof options.kind.decode = (stored) => {
          const record = options.kind.decode(stored);
          return (record as { readonly kind?: string } | undefined)?.kind === 'staged' ? undefined : record;
        };
        return real.call(CoordinatorHost as never, { ...options, kind: { ...options.kind, decode } } as never) as never;
      }),
  },
];
