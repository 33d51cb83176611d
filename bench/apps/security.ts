/** The cost of secured mode. */
import { bulk, type Outcome } from '../peers/works.ts';
import { alternate, compareSlices, type Side, sliceSeconds } from '../slices.ts';
import { fleetOf } from '../targets/fleet.ts';
import type { Target } from '../targets/target.ts';
import type { AppCase } from './app-case.ts';

export const securityCost: AppCase = {
  name: 'security',
  method:
    'A second cluster has TLS on every connection, and its client logs in as a user who has 1,000 ACLs. ' +
    'Each slice writes to a new topic, and then reads it.',
  async prepare(context) {
    const open = async (target: Target): Promise<Side<Outcome[]>> => {
      // The scale changes the number of slices, and must not also change their length.
      const endpoint = { target, entrance: 'gateway', replication: 1 };
      const loads = await bulk('1 KiB', 1024, sliceSeconds)({ ...context, scale: 1 }, endpoint);
      const slice = async (): Promise<Outcome[]> => {
        const outcomes: Outcome[] = [];
        for (const run of loads.flat()) outcomes.push(await run());
        return outcomes;
      };
      return { target, slice };
    };
    const secured = await open(context.stack.use(await fleetOf(1, { secure: true })(context.folder)));
    const plain = await open(context.target);
    return async () => {
      const [values, baselines] = await alternate(context.scale, [secured, plain]);
      return (values[0] ?? []).map(({ figures, unit }, index) => {
        const rateOf = (outcomes: readonly Outcome[]): number => (outcomes[index] as Outcome).perSecond;
        const title = `${Object.keys(figures)} in secured mode against open mode`;
        return { title, unit, ...compareSlices(values.map(rateOf), baselines.map(rateOf)) };
      });
    };
  },
};
