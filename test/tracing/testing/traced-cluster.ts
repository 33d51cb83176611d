/** A cluster in this process whose nodes export to a receiver of their own. */
import assert from 'node:assert/strict';
import { createLogger } from '@fleetmq/shared/node';
import { startFleet } from '@fleetmq/testkit';
import { startOtlpReceiver } from './otlp-receiver.ts';

/** `variables` takes the receiver's URL. `tls` has the options of a receiver that uses HTTPS. */
export async function start(t, variables, { tls, ...options } = {}) {
  const receiver = await startOtlpReceiver(tls);
  const environment = { OTEL_BSP_SCHEDULE_DELAY: '10', ...variables(receiver.url) };
  Object.assign(process.env, environment);
  t.after(() => {
    for (const name of Object.keys(environment)) delete process.env[name];
    receiver.close();
  });
  const lines = [];
  const logger = createLogger({ destination: { write: (line) => lines.push(JSON.parse(line)) } });
  const fleet = await startFleet({ controllers: 1, brokers: 1, topics: { t: { partitions: 1 } }, logger, ...options });
  return { receiver, lines, fleet, [Symbol.asyncDispose]: () => fleet[Symbol.asyncDispose]() };
}

export const traceIdOf = (number) => String(number).padStart(32, '0');

/** With a trace ID, the call has a sampled parent. */
export function whoAmI(url, traceId) {
  const parent = traceId && { traceparent: `00-${traceId}-${'1'.repeat(16)}-01` };
  const headers = { 'content-type': 'application/json', 'connect-protocol-version': '1', ...parent };
  return fetch(`${url}/rustmq.client.AuthService/WhoAmI`, { method: 'POST', headers, body: '{}' }).then((response) => {
    assert.equal(response.status, 200);
    return response.text();
  });
}
