/** Turns a page's path in the repository, such as docs/reference/rpcs.md, into a URL that the user can open. */
import { existsSync } from 'node:fs';
import type { RequestOptions } from 'node:https';
import type { TlsOptions } from '@fleetmq/client/node';

const probeTimeoutMs = 2_000;

/** Without a gateway's manual, this uses the copy that is installed with the command. A clone may not have built that yet. */
export function pageUrl(path: string, gatewayManual?: string): string {
  const page = /^docs\/([\w/-]+)\.md(#[\w-]*)?$/.exec(path);
  if (page === null) return path;
  const file = `${page[1]}.html${page[2] ?? ''}`;
  if (gatewayManual !== undefined) return `${gatewayManual}${file}`;
  const installed = new URL(`../../../services/gateway/dist/manual/${file}`, import.meta.url);
  return existsSync(installed) ? installed.href : path;
}

/**
 * Returns the manual's URL on one of the gateways, if any serves it. Only a request can show that, because a gateway may
 * have its console turned off, or be behind a proxy that forwards only RPCs. It sends no token or password.
 */
export async function findGatewayManual(
  addresses: readonly string[],
  tls: TlsOptions | undefined,
  signal: AbortSignal,
): Promise<string | undefined> {
  const found = new AbortController();
  const limit = AbortSignal.any([signal, found.signal, AbortSignal.timeout(probeTimeoutMs)]);
  const probe = async (address: string): Promise<string> => {
    const base = address.includes('://') ? address : `${tls === undefined ? 'http' : 'https'}://${address}`;
    const url = new URL(`${base.replace(/\/+$/, '')}/docs/`);
    const { agentFor } = await import('@fleetmq/shared/runtime/http-proxy');
    const { request } = await (url.protocol === 'https:' ? import('node:https') : import('node:http'));
    // A proxy may respond to /docs/ with another application's page, which is unlikely to have this one too.
    const page = new URL('operating/runbooks.html', url);
    const agent = agentFor(url, { timeout: probeTimeoutMs });
    const options = { ...(tls as RequestOptions), method: 'HEAD', agent, signal: limit };
    const status = await new Promise((resolve, reject) => {
      request(page, options, (response) => resolve(response.statusCode))
        .on('error', reject)
        .end();
    });
    if (status !== 200) throw new Error(`${page} responded with ${status}`);
    return url.href;
  };
  const manual = await Promise.any(addresses.map(probe)).catch(() => undefined);
  found.abort();
  return manual;
}
