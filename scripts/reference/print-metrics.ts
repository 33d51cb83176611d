/**
 * Prints each role's metric declarations as JSON. A service declares its metrics while it starts, so this program starts a cluster
 * in memory. It turns tracing on, because a node declares the metrics of spans only then.
 */
import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { type Fleet, startFleet } from '@fleetmq/testkit';

/** The test kit's cluster has this method, but its public type does not. */
interface FleetWithMetrics extends Fleet {
  declaredMetrics(): object;
}

await using collector = createServer((request, response) => request.resume().on('end', () => response.end()));
await once(collector.listen(0, '127.0.0.1'), 'listening');
const { port } = collector.address() as AddressInfo;
process.env['OTEL_EXPORTER_OTLP_TRACES_ENDPOINT'] = `http://127.0.0.1:${port}`;

await using fleet = await startFleet({ controllers: 1, brokers: 1, startTimeoutMs: 120_000 });
process.stdout.write(JSON.stringify((fleet as FleetWithMetrics).declaredMetrics()));
