/** RPC metrics, with the same name and labels in every service. */
import type { DescMethod } from '@bufbuild/protobuf';
import { type Histogram, latencyBounds, type MetricsRegistry } from '@fleetmq/shared/node';
import type { CallObservation } from './environment.ts';

/** Adds the histogram of call durations to a registry. The result is a server's `onCall`. */
export function observeCalls(registry: MetricsRegistry): (observation: CallObservation) => void {
  const durations = registry.histograms({
    name: 'fleetmq_request_duration_seconds',
    help: 'Call duration from the request to the end of the response. An error in the response body counts as OK here, but not in the counters of writes.',
    labels: ['rpc_service', 'method', 'code'],
    bounds: latencyBounds,
  });
  // Cache the series, because a lookup by labels costs more than the rest of a call's metrics.
  const known = new Map<DescMethod, Map<CallObservation['code'], Histogram>>();
  return ({ method, code, durationMs }) => {
    const ofMethod = known.get(method) ?? new Map<CallObservation['code'], Histogram>();
    const series = ofMethod.get(code) ?? durations.series(method.parent.typeName, method.name, code);
    if (ofMethod.size === 0) known.set(method, ofMethod);
    ofMethod.set(code, series);
    series.observe(durationMs / 1_000);
  };
}
