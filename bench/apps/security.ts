/** The cost of secured mode. */
import { bulk } from '../peers/works.ts';
import { compareSlicedRates, type Rate } from '../server-cpu.ts';
import { alternate, type Side, sliceSeconds } from '../slices.ts';
import { fleetOf } from '../targets/fleet.ts';
import type { Target } from '../targets/target.ts';
import type { AppCase } from './app-case.ts';

export const securityCost: AppCase = {
  name: 'security',
  method:
    'A second cluster has TLS on every connection, and its client logs in as a user who has 1,000 ACLs. ' +
    'Each slice writes to a new topic, and then reads it.',
  async prepare(context) {
    const open = async (target: Target): Promise<Side<Rate[]>> => {
      // The scale changes the number of slices, and must not also change their length.
      const endpoint = { target, entrance: 'gateway', replication: 1 };
      const loads = await bulk('1 KiB', 1024, sliceSeconds)({ ...context, scale: 1 }, endpoint);
      const slice = async (): Promise<Rate[]> => {
        const rates: Rate[] = [];
        for (const run of loads.flat()) {
          const { perSecond, readServerUs } = await run();
          rates.push({ perSecond, serverUs: (await readServerUs?.()) ?? Number.NaN });
        }
        return rates;
      };
      return { target, slice };
    };
    const secured = await open(context.stack.use(await fleetOf(1, { secure: true })(context.folder)));
    const plain = await open(context.target);
    return async () => {
      const [values, baselines] = await alternate(context.scale, [secured, plain]);
      return ['Produce', 'Consume'].flatMap((phase, index) => {
        const rateOf = (rates: readonly Rate[]): Rate => rates[index] as Rate;
        const title = `${phase} 1 KiB in secured mode against open mode`;
        return compareSlicedRates(title, values.map(rateOf), baselines.map(rateOf));
      });
    };
  },
};
