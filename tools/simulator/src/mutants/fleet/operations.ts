/** Mutants of throttled reassignments and controller membership changes. */
import { CatchUpThrottles } from '@fleetmq/broker/sim';
import { MetadataWatch } from '@fleetmq/metadata/link';
import type { FleetMutant } from '../fleet-mutant.ts';
import { patch, patchGetter } from '../mutant.ts';

export const operationMutants: readonly FleetMutant[] = [
  {
    name: 'moves-without-bound',
    about: 'reassignments ignore their throttle',
    caughtBy: 'a reassignment obeys its throttle and blocks no client',
    fixed: { throttlesMoves: true, producers: [{ acks: 'all', viaGateway: false, compression: 'none' }] },
    apply: () => patch(CatchUpThrottles.prototype, 'isOpenFor', () => () => true),
  },
  {
    name: 'new-controllers-not-known',
    about: 'brokers and gateways keep calling the configured controllers after those have been replaced',
    caughtBy: 'every node knows the quorum within a bounded time',
    fixed: { operators: 'change', spares: 2, memberChangeEveryMs: 2_000 },
    apply: () =>
      patchGetter(MetadataWatch.prototype, 'controllers', (all) => all.filter(({ host }) => host === 'node')),
  },
];
