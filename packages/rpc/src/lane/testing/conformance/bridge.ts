/** Turns raw routes into typed methods, so that a test can have Connect's own code serve them. */
import { bridged } from '../../../connect/bridge.ts';
import { connectionKey } from '../../../server/connection.ts';

const draining = new AbortController().signal;

export function bridgeRaw(routes) {
  return Object.fromEntries(routes.map((route) => [route.method.localName, bridged(route, rawContextOf)]));
}

function rawContextOf({ method, signal, values, requestHeader, timeoutMs }) {
  return {
    method,
    signal,
    draining,
    values,
    get deadlineMs() {
      const leftMs = timeoutMs();
      return leftMs === undefined ? undefined : Math.max(0, leftMs);
    },
    header: (name) => requestHeader.get(name) ?? undefined,
    peer: values.get(connectionKey).address,
    connection: values.get(connectionKey),
    adopt: (claim) => claim.release(true),
  };
}
