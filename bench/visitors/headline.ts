/** The README's table of live pages: FleetMQ compared with the cheaper of the two push servers, in every row of costs. */
import { formatMedian } from '../headline.ts';
import { formatNumber, formatRows, isUnstable } from '../page.ts';
import { type Rounds, samplesOf, valuesIn } from '../results.ts';
import { median } from '../statistics.ts';

const pushServers = ['Centrifugo', 'Socket.IO'];

export function formatVisitorsHeadline(cases: readonly Rounds[]): string {
  const costs = cases.flatMap(samplesOf).filter(([{ unit }]) => unit.includes(' per '));
  const rows = costs.map((samples) => {
    const [{ title, unit }] = samples;
    const medianOf = (system: string): number => median(valuesIn(samples, system));
    const best = pushServers.reduce((one, other) => (medianOf(one) <= medianOf(other) ? one : other));
    const own = valuesIn(samples, 'FleetMQ');
    const other = valuesIn(samples, best);
    const ratio = isUnstable(own) || isUnstable(other) ? '-' : `${formatNumber(median(own) / median(other))}× as much`;
    return [`${title}, ${unit}`, formatMedian(own), `${best}: ${formatMedian(other)}`, ratio];
  });
  return formatRows({ columns: ['Cost to the server', 'FleetMQ', 'Best push server', 'FleetMQ uses'], rows });
}
