/**
 * Gives an OTLP exporter the route that all our outbound requests take. The SDK's own agent would apply other rules to NO_PROXY,
 * and would send even requests for loopback to the proxy. With another agent, the SDK no longer applies its TLS variables.
 */
import { readFile } from 'node:fs/promises';
import type { Agent } from 'node:http';
import { agentFor } from '@fleetmq/shared/runtime/http-proxy';
import { otlpVariable, type Signal } from '../variables.ts';

/** The default of OTEL_EXPORTER_OTLP_TIMEOUT. */
const tunnelTimeoutMs = 10_000;

export function exporterOptions(signal: Signal): { readonly httpAgentOptions: () => Promise<Agent> } {
  const endpoint = new URL(otlpVariable(signal, 'ENDPOINT')?.value ?? '');
  const files = ['CERTIFICATE', 'CLIENT_CERTIFICATE', 'CLIENT_KEY'].map(async (name) => {
    const path = otlpVariable(signal, name)?.value;
    // The SDK reads these files too, and warns of one that it cannot read.
    return path === undefined ? undefined : await readFile(path).catch(() => undefined);
  });
  return {
    async httpAgentOptions() {
      const [ca, cert, key] = await Promise.all(files);
      return agentFor(endpoint, { keepAlive: true, timeout: tunnelTimeoutMs, ca, cert, key });
    },
  };
}
