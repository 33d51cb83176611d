/** Mutants of throttled reassignments and controller membership changes. */
import { CatchUpThrottles } from '@fleetmq/broker/sim';
import { MetadataWatch } from '@fleetmq/metadata/link';
import type { FleetMutant } from '../fleet-mutant.ts';
import { patch, patchGetter } from '../mutant.ts';

export const operationMutants: readonly FleetMutant[] = [
  {
    name: 'moves-without-bound',
    about: 'replicas that move are copied as fast as it goes, whatever bound was asked for',
    caughtBy: 'a throttled move keeps to its bound, and holds up nobody',
    fixed: { throttlesMoves: true, producers: [{ acks: 'all', viaGateway: false, compression: 'none' }] },
    apply: () => patch(CatchUpThrottles.prototype, 'isOpenFor', () => () => true),
  },
  {
    name: 'new-controllers-not-known',
    about: 'brokers and gateways go on asking the controllers that were configured, whoever has taken their places',
    caughtBy: 'everybody knows the members of the controllers within a bounded time',
    fixed: { operators: 'change', spares: 2, memberChangeEveryMs: 2_000 },
    apply: () =>
      patchGetter(MetadataWatch.prototype, 'controllers', (all) => all.filter(({ host }) => host === 'node')),
  },
];
