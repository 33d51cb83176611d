/** Planted bugs of what operators do with a fleet that works: replicas that move under a bound, controllers that come and go. */
import { CatchUpThrottles } from '@fleetmq/broker/sim';
import { MetadataWatch } from '@fleetmq/metadata/link';
import type { FleetMutant } from '../fleet-mutant.ts';
import { patch, patchGetter } from '../mutant.ts';

export const operationMutants: readonly FleetMutant[] = [
  {
    name: 'moves-without-bound',
    about: 'replicas that move are copied as fast as it goes, whatever bound was asked for',
    fixed: { throttlesMoves: true, producers: [{ acks: 'all', viaGateway: false, compression: 'none' }] },
    plant: () => patch(CatchUpThrottles.prototype, 'isOpenFor', () => () => true),
  },
  {
    name: 'new-controllers-not-known',
    about: 'brokers and gateways go on asking the controllers that were configured, whoever has taken their places',
    fixed: { operators: 'change', spares: 2, memberChangeEveryMs: 2_000 },
    plant: () =>
      patchGetter(MetadataWatch.prototype, 'controllers', (all) => all.filter(({ host }) => host === 'node')),
  },
];
