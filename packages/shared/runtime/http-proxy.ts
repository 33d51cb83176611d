/**
 * Decides which proxy an outbound HTTP request of a server or the CLI uses. Node's agents speak to the proxy, but their own rules
 * would ignore common values: a proxy without a scheme, and subdomains and CIDR blocks in NO_PROXY.
 */
import http from 'node:http';
import https from 'node:https';
import { BlockList, isIP } from 'node:net';

export interface Destination {
  readonly protocol: string;
  readonly hostname: string;
  /** Empty or absent for the protocol's default. */
  readonly port?: number | string | undefined;
}

/**
 * Returns an agent for the requests to one destination. Set its `timeout`, because a request's signal cannot end the wait for a
 * proxy's tunnel. Throws as `proxyFor` does.
 */
export function agentFor(destination: Destination, options: https.AgentOptions): http.Agent {
  const proxy = proxyFor(destination, process.env)?.href;
  const { Agent } = destination.protocol === 'https:' ? https : http;
  return new Agent({ ...options, proxyEnv: { HTTP_PROXY: proxy, HTTPS_PROXY: proxy } });
}

/** Throws for a proxy that cannot be used, without repeating its URL, which may hold a password. */
export function proxyFor({ protocol, hostname, port }: Destination, env: NodeJS.ProcessEnv): URL | undefined {
  const read = (name: string): string => (env[name.toLowerCase()] || env[name] || '').trim();
  const [variable, defaultPort] = protocol === 'https:' ? ['HTTPS_PROXY', 443] : ['HTTP_PROXY', 80];
  const value = read(variable);
  // A SOCKS proxy is meant for other programs, and must not stop a request that can reach its destination directly.
  if (value === '' || /^socks\w*:\/\//i.test(value)) return undefined;
  const exempt =
    read('NO_PROXY')
      .toLowerCase()
      .match(/[^\s,]+/g) ?? [];
  // A proxy on another machine cannot reach this one's loopback, so that takes Node's explicit switch.
  const loopback = env['NODE_USE_ENV_PROXY'] === '1' ? [] : ['localhost', '127.0.0.0/8', '0.0.0.0', '::1'];
  const host = hostname.toLowerCase().replace(/[[\]]/g, '');
  if ([...exempt, ...loopback].some((entry) => matches(entry, host, Number(port || defaultPort)))) return undefined;
  const url = URL.parse(value.includes('://') ? value : `http://${value}`);
  if (url !== null && /^https?:\/\/[^/]+\/[^@]*$/.test(url.href) && !/%(?![\da-f]{2})/i.test(url.href)) return url;
  throw new Error(
    `${variable} must be an http:// or https:// URL with a percent-encoded password; correct it, or add ${host} to NO_PROXY`,
  );
}

function matches(entry: string, host: string, port: number): boolean {
  const [, name = entry, wantedPort = port] = /^(\[.*\]|[^:]*):(\d+)$/.exec(entry) ?? [];
  if (Number(wantedPort) !== port) return false;
  const [address = '', bits] = name.replace(/[[\]]/g, '').split('/');
  if (address === '*' || address === host) return true;
  if (isIP(host) === 0) return `.${host}`.endsWith(address.replace(/^\*?\.?/, '.'));
  const [family, bitsMax] = isIP(host) === 4 ? (['ipv4', 32] as const) : (['ipv6', 128] as const);
  if (isIP(address) !== isIP(host) || !/^\d+$/.test(bits ?? '') || Number(bits) > bitsMax) return false;
  const block = new BlockList();
  block.addSubnet(address, Number(bits), family);
  return block.check(host, family);
}
