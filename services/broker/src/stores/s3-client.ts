/** Configures the AWS SDK's client: its timeouts, proxies, credentials and checksums. Only the worker thread may load this module. */
import { createHash } from 'node:crypto';
import http, { IncomingMessage } from 'node:http';
import { S3Client } from '@aws-sdk/client-s3';
import { agentFor, type Destination, proxyFor } from '@fleetmq/shared/runtime/http-proxy';
import { ReloadingCredentials } from './s3-credentials.ts';
import { type S3Failure, statusOf } from './s3-failures.ts';
import type { S3Options } from './s3-store.ts';

type Handler = S3Client['config']['requestHandler'];

/** In order of preference. Older stores accept only MD5, whereas FIPS mode forbids it, here or in the store. */
const checksums = [
  ...(hasMd5() ? [{ algorithm: 'md5', header: 'content-md5' }] : []),
  { algorithm: 'sha256', header: 'x-amz-checksum-sha256' },
  undefined,
];

/** `onRequest` receives the origin of each request's proxy. The SDK's calls to STS use the same handler. */
export async function createClient(
  options: S3Options,
  idleMs: number,
  onRequest: (proxy: string | undefined) => void,
): Promise<S3Client> {
  const { endpoint } = options;
  // Instance and container credentials use this thread's global agent, which NODE_USE_ENV_PROXY points at the proxy.
  http.globalAgent = new http.Agent();
  const region = options.region ?? (await new S3Client({}).config.region().catch(() => 'us-east-1'));
  const handlers = new Map<string, Handler>();
  const handle: Handler['handle'] = async (request, requestOptions) => {
    const destination = request as Destination;
    const proxy = proxyFor(destination, process.env);
    onRequest(proxy?.origin);
    const route = `${destination.protocol} ${proxy?.href}`;
    const handler = handlers.getOrInsertComputed(route, () =>
      createHandler(proxy && agentFor(destination, { keepAlive: true, timeout: idleMs }), idleMs),
    );
    const output = await handler.handle(request, requestOptions);
    // The SDK's own timeout does not reliably cover a response's body.
    const { body } = output.response as { body?: unknown };
    if (body instanceof IncomingMessage && !body.complete) {
      body.setTimeout(idleMs, () => body.destroy(Object.assign(new Error('stalled'), { name: 'TimeoutError' })));
    }
    return output;
  };
  const credentials = new ReloadingCredentials({ region, requestHandler: { handle } });
  const client = new S3Client({
    region,
    credentials: credentials.provide,
    ...(endpoint !== undefined && { endpoint }),
    forcePathStyle: Boolean(endpoint ?? process.env['AWS_ENDPOINT_URL_S3'] ?? process.env['AWS_ENDPOINT_URL']),
    followRegionRedirects: true,
    // Many S3-compatible stores reject the checksums that the SDK adds by default.
    requestChecksumCalculation: 'WHEN_REQUIRED',
    responseChecksumValidation: 'WHEN_REQUIRED',
    maxAttempts: 3,
    requestHandler: { handle },
  });
  credentials.retryRefusals(client);
  addChecksums(client, 'PutObjectCommand');
  addChecksums(client, 'DeleteObjectsCommand');
  return client;
}

function createHandler(proxyAgent: http.Agent | undefined, idleMs: number): Handler {
  const agents = proxyAgent && { httpAgent: proxyAgent, httpsAgent: proxyAgent };
  // The SDK exposes its handler only through a client.
  return new S3Client({ requestHandler: { connectionTimeout: idleMs, socketTimeout: idleMs, ...agents } }).config
    .requestHandler;
}

/** Object Lock and batch deletes require a checksum. If the store rejects one kind, the next is tried and remembered. */
function addChecksums(client: S3Client, command: string): void {
  let [accepted] = checksums;
  client.middlewareStack.add(
    (next, { commandName }) =>
      async (args) => {
        if (commandName !== command) return next(args);
        const { headers, body = '' } = args.request as { headers: Record<string, string>; body?: string | Uint8Array };
        let firstError: unknown;
        for (const checksum of new Set([accepted, ...checksums])) {
          for (const name of Object.keys(headers))
            if (/^(x-amz-(sdk-)?checksum-|content-md5)/i.test(name)) delete headers[name];
          if (checksum) headers[checksum.header] = createHash(checksum.algorithm).update(body).digest('base64');
          if (checksum?.algorithm === 'sha256') headers['x-amz-sdk-checksum-algorithm'] = 'SHA256';
          try {
            const output = await next(args);
            accepted = checksum;
            return output;
          } catch (error) {
            if (!mayRejectChecksum(error as S3Failure)) throw error;
            firstError ??= error;
          }
        }
        throw firstError;
      },
    { step: 'build', priority: 'low' },
  );
}

function mayRejectChecksum(error: S3Failure): boolean {
  return (
    statusOf(error) === 501 || ['InvalidRequest', 'InvalidArgument', 'MissingContentMD5'].includes(error.name ?? '')
  );
}

function hasMd5(): boolean {
  try {
    return Boolean(createHash('md5'));
  } catch {
    return false;
  }
}
