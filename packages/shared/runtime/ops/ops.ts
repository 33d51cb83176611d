/**
 * The ops listener serves health checks and metrics over HTTP/1.1 on a private address. It is separate from the data listeners
 * so that it still responds when they are full. `/livez` succeeds whenever the event loop runs. `/healthz` succeeds while the node is in
 * service, and `/readyz` only if it is not impaired either. Both list their checks as JSON. `/metrics` and `/metrics/detail` return Prometheus text.
 */
import { createServer, type IncomingMessage, type Server, type ServerResponse } from 'node:http';
import type { AddressInfo } from 'node:net';
import type { MetricsRegistry } from './metrics.ts';
import { prometheusText } from './prometheus-text.ts';
import type { Readiness } from './readiness.ts';

export interface OpsOptions {
  readonly host: string;
  /** 0 selects a free port. */
  readonly port: number;
  readonly readiness: Readiness;
  /** Returns why the node cannot be counted on to take over from another. By default, it always can. */
  readonly impairment?: () => string | undefined;
  readonly metrics: MetricsRegistry;
  readonly hostGuard?: ((headers: IncomingMessage['headers']) => Error | undefined) | undefined;
  /** Default 64; more are closed at once. */
  readonly connectionsMax?: number;
}

export interface OpsServer extends AsyncDisposable {
  readonly host: string;
  readonly port: number;
}

interface Answer {
  readonly status: number;
  readonly type: string;
  readonly body: string;
}

const PROMETHEUS_TEXT = 'text/plain; version=0.0.4; charset=utf-8';

/** Resolves once the server is listening, or rejects with the system error, such as EADDRINUSE. */
export async function startOps(options: OpsOptions): Promise<OpsServer> {
  const server = createServer(
    { maxHeaderSize: 8 * 1024, headersTimeout: 5_000, requestTimeout: 10_000 },
    (request, response) => void respond(request, response, options),
  );
  server.maxConnections = options.connectionsMax ?? 64;
  await listen(server, options);
  const { port } = server.address() as AddressInfo;
  return { host: options.host, port, [Symbol.asyncDispose]: () => close(server) };
}

async function respond(request: IncomingMessage, response: ServerResponse, options: OpsOptions): Promise<void> {
  request.resume();
  const answer = await answerTo(request, options).catch((error: unknown) => json(500, { error: String(error) }));
  response.writeHead(answer.status, {
    'content-type': answer.type,
    'content-length': Buffer.byteLength(answer.body),
    'cache-control': 'no-store',
    ...(answer.status === 405 && { allow: 'GET, HEAD' }),
  });
  response.end(request.method === 'HEAD' ? undefined : answer.body);
}

async function answerTo(request: IncomingMessage, options: OpsOptions): Promise<Answer> {
  const { readiness, impairment, metrics, hostGuard } = options;
  const refusal = hostGuard?.(request.headers);
  if (refusal !== undefined) return json(403, { error: refusal.message });
  if (request.method !== 'GET' && request.method !== 'HEAD') return json(405, { error: 'only GET and HEAD' });
  const path = (request.url ?? '/').replace(/\?.*$/, '');
  switch (path) {
    case '/livez':
      return json(200, { status: 'alive' });
    case '/readyz':
      return readinessAnswer(readiness, impairment?.());
    case '/healthz':
      return readinessAnswer(readiness, undefined);
    case '/metrics':
      return { status: 200, type: PROMETHEUS_TEXT, body: prometheusText(await metrics.collect('summary')) };
    case '/metrics/detail':
      return { status: 200, type: PROMETHEUS_TEXT, body: prometheusText(await metrics.collect('detail')) };
    default:
      return json(404, { error: `no ${path} here; there are /livez /readyz /healthz /metrics /metrics/detail` });
  }
}

function readinessAnswer(readiness: Readiness, impairment: string | undefined): Answer {
  const report = readiness.report();
  const isReady = report.ready && impairment === undefined;
  const conditions = { ...report.conditions, 'not impaired': impairment };
  return json(isReady ? 200 : 503, { status: isReady ? 'ready' : 'not ready', conditions });
}

function json(status: number, value: unknown): Answer {
  return { status, type: 'application/json; charset=utf-8', body: `${JSON.stringify(value)}\n` };
}

function listen(server: Server, { host, port }: OpsOptions): Promise<void> {
  return new Promise((resolve, reject) => {
    server.once('error', reject);
    server.listen({ host, port, exclusive: true }, () => {
      server.off('error', reject);
      resolve();
    });
  });
}

/** A scrape that is in flight is not worth waiting for. */
function close(server: Server): Promise<void> {
  return new Promise((resolve, reject) => {
    server.close((error) => (error === undefined ? resolve() : reject(error)));
    server.closeAllConnections();
  });
}
