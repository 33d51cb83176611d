/** The cost of secured mode. */
import { bulk, type Outcome } from '../peers/works.ts';
import { fleetOf } from '../targets/fleet.ts';
import type { Target } from '../targets/target.ts';
import type { AppCase } from './app-case.ts';

export const securityCost: AppCase = {
  name: 'security',
  method: 'A second cluster has TLS on every connection, and its client logs in as a user who has 1,000 ACLs.',
  async prepare(context) {
    const open = async (target: Target): Promise<() => Promise<Outcome[]>> => {
      const loads = await bulk('1 KiB', 1024)(context, { target, entrance: 'gateway', replication: 1 });
      return async () => {
        const outcomes: Outcome[] = [];
        for (const run of loads.flat()) outcomes.push(await run());
        return outcomes;
      };
    };
    const secured = await open(context.stack.use(await fleetOf(1, { secure: true })(context.folder)));
    const plain = await open(context.target);
    // The first write is short, and only sizes the next one.
    for (const measure of [secured, plain]) await measure();
    return async () => {
      const [values, baselines] = [await secured(), await plain()];
      return values.map(({ figures, unit, perSecond }, index) => ({
        title: `${Object.keys(figures)} in secured mode against open mode`,
        unit,
        value: perSecond,
        baseline: (baselines[index] as Outcome).perSecond,
      }));
    };
  },
};
