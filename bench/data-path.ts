/** The cases of the `ci` suite: bulk writes and reads at a broker, and the same at a baseline of only HTTP/2 and fdatasync. */
import type { Stage } from './matrix.ts';
import { startBareLoop } from './targets/bare.ts';
import { fleetOf } from './targets/fleet.ts';
import { plainWorkload } from './workload.ts';

export const dataPath: Stage = {
  targets: { bare: startBareLoop, fleet: fleetOf(1) },
  cases: Object.entries({ '1k': 1024, '100b': 100 }).flatMap(([name, size]) => {
    const [baseline, workload] = [`bare-${name}`, { ...plainWorkload, size }];
    return [
      { name: baseline, target: 'bare', workload },
      { name, target: 'fleet', workload, baseline },
    ];
  }),
};
