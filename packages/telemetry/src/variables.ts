/** Reads OTEL_* variables without loading the SDK. An empty variable counts as unset. */

export type Signal = 'TRACES' | 'METRICS';

interface Variable {
  readonly name: string;
  readonly value: string;
}

/** Returns the first of these variables that is set. */
export function variable(...names: string[]): Variable | undefined {
  return names.map((name) => ({ name, value: process.env[name]?.trim() ?? '' })).find(({ value }) => value !== '');
}

/** The signal's own variable takes precedence over the one for all signals. */
export function otlpVariable(signal: Signal, suffix: string): Variable | undefined {
  return variable(`OTEL_EXPORTER_OTLP_${signal}_${suffix}`, `OTEL_EXPORTER_OTLP_${suffix}`);
}
