/**
 * Decides from the standard OTEL_* variables which signals a node exports, and loads the SDK (`sdk/`) only if there is one.
 * Each node has its own tracer and resource, since one process may run several. Telemetry never keeps a node from
 * starting: platforms inject these variables, so an unusable value is logged and its signal stays off.
 *
 * Variables: https://opentelemetry.io/docs/specs/otel/configuration/sdk-environment-variables/
 */
import type { Logger } from '@fleetmq/shared';
import type { Telemetry, TelemetryOptions } from './telemetry.ts';
import { otlpVariable, type Signal, variable } from './variables.ts';

const off: Telemetry = { traced: (_, routes) => routes, [Symbol.asyncDispose]: () => Promise.resolve() };

export async function openTelemetry(options: TelemetryOptions): Promise<Telemetry> {
  const signals = { traces: isExported('TRACES', options.logger), metrics: isExported('METRICS', options.logger) };
  if (!signals.traces && !signals.metrics) return off;
  const { startSdk } = await import('./sdk/sdk.ts');
  return startSdk(options, signals);
}

function isExported(signal: Signal, logger: Logger): boolean {
  const endpoint = otlpVariable(signal, 'ENDPOINT');
  const protocol = otlpVariable(signal, 'PROTOCOL');
  const exporter = variable(`OTEL_${signal}_EXPORTER`);
  const isDisabled =
    variable('OTEL_SDK_DISABLED')?.value.toLowerCase() === 'true' || exporter?.value.toLowerCase() === 'none';
  if (endpoint === undefined || isDisabled) return false;
  const refuse = (reason: string): false => {
    logger.error({ reason }, `${signal.toLowerCase()} are not exported`);
    return false;
  };
  // The SDK would send to localhost instead. The value is not logged, because a URL may contain a password.
  if (!/^https?:$/.test(URL.parse(endpoint.value)?.protocol ?? '')) {
    return refuse(`${endpoint.name} is not an http:// or https:// URL`);
  }
  if (protocol !== undefined && protocol.value.toLowerCase() !== 'http/protobuf') {
    return refuse(`${protocol.name} is "${protocol.value}", expected http/protobuf (a collector's port 4318)`);
  }
  if (exporter !== undefined && !/(^|,)\s*otlp\s*(,|$)/i.test(exporter.value)) {
    return refuse(`${exporter.name} is "${exporter.value}", expected otlp or none`);
  }
  return true;
}
