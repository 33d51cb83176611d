import type { Rates } from '@fleetmq/client/web';
import { formatBytes, formatRate } from '../format.ts';
import { useResource } from '../state/resource.ts';
import { setParams, useParam } from '../state/route.ts';
import { TimeChart } from '../ui/chart.tsx';
import { Segments } from '../ui/form.tsx';
import { Card } from '../ui/layout.tsx';
import { Empty, Loaded, Notice } from '../ui/states.tsx';

const ranges = ['1m', '5m', '15m', '60m'];

export function Throughput() {
  const chosen = useParam('range');
  const range = ranges.includes(chosen) ? chosen : '5m';
  const windowMs = Number.parseInt(range, 10) * 60_000;
  const throughput = useResource(range, ({ admin }, signal) => admin.metrics.throughput({ windowMs, signal }), 5_000);
  const missing = throughput.value?.missingBrokerIds ?? [];
  const chart = (label: string, produced: keyof Rates, consumed: keyof Rates, format: (value: number) => string) => (
    <Loaded resource={throughput}>
      {({ samples }) =>
        samples.every((sample) => sample[produced] + sample[consumed] === 0) ? (
          <div class="chart">
            <Empty title="No traffic in this period" />
          </div>
        ) : (
          <TimeChart
            label={label}
            timesMs={samples.map(({ timeMs }) => timeMs)}
            series={[
              { label: 'Produced', values: samples.map((sample) => sample[produced]) },
              { label: 'Consumed', values: samples.map((sample) => sample[consumed]) },
            ]}
            format={format}
            isBinary={produced === 'bytesInPerSecond'}
          />
        )
      }
    </Loaded>
  );
  const rangeChoice = (
    <Segments names={ranges} current={range} onChange={(range) => setParams({ range }, { replace: true })} />
  );
  return (
    <>
      {missing.length > 0 && (
        <Notice>The charts leave out the brokers that did not respond: {missing.join(', ')}.</Notice>
      )}
      <div class="columns">
        <Card title="Records">
          {chart('Records per second', 'recordsInPerSecond', 'recordsOutPerSecond', formatRate)}
        </Card>
        <Card title="Bytes" aside={rangeChoice}>
          {chart('Bytes per second', 'bytesInPerSecond', 'bytesOutPerSecond', (value) => `${formatBytes(value)}/s`)}
        </Card>
      </div>
    </>
  );
}
