/**
 * Serves the web console, which scripts/build-console.ts writes to this package's dist/console. The files are public
 * and hold no data, so they need no login. They are read once, at the first request, and no path from a request reaches
 * the file system.
 */
import { readdir, readFile } from 'node:fs/promises';
import { extname } from 'node:path';
import { promisify } from 'node:util';
import { gzip } from 'node:zlib';
import type { FastifyInstance, FastifyReply, FastifyRequest } from 'fastify';
import type { GatewayConfig } from '../../config.ts';

export interface ConsoleOptions {
  /** The origins that the page may call besides its own. */
  readonly connectOrigins: readonly string[];
}

interface ConsoleFile {
  readonly plain: Buffer;
  readonly gzipped: Buffer;
}

const directory = new URL('../../../dist/console/', import.meta.url);
const page = 'index.html';

const contentTypes: Readonly<Record<string, string>> = {
  '.html': 'text/html; charset=utf-8',
  '.js': 'text/javascript; charset=utf-8',
  '.css': 'text/css; charset=utf-8',
  '.svg': 'image/svg+xml',
};

/** Returns undefined if the console is turned off. */
export function consoleOptionsOf({ console, security }: GatewayConfig): ConsoleOptions | undefined {
  if (!console.enabled) return undefined;
  const { issuer } = security.oidc;
  return { connectOrigins: [...(issuer === undefined ? [] : [new URL(issuer).origin]), ...console['connect-origins']] };
}

export function addConsole(app: FastifyInstance, options: ConsoleOptions): void {
  const headers = securityHeaders(options);
  let loading: Promise<ReadonlyMap<string, ConsoleFile>> | undefined;

  const serve = async (name: string, request: FastifyRequest, reply: FastifyReply): Promise<FastifyReply> => {
    loading ??= loadFiles();
    const files = await loading.catch((error: NodeJS.ErrnoException) => {
      loading = undefined;
      if (error.code !== 'ENOENT') throw error;
    });
    if (files === undefined) return reply.code(503).send({ error: 'the console is not built: run `npm run setup`' });
    const file = files.get(name);
    if (file === undefined) return reply.code(404).send({ error: 'the console has no such file' });
    const isGzipped = /\bgzip\b(?!\s*;\s*q=0(?![.\d]*[1-9]))/i.test(request.headers['accept-encoding'] ?? '');
    return reply
      .headers({
        ...headers,
        ...(isGzipped && { 'content-encoding': 'gzip' }),
        'content-type': contentTypes[extname(name)] ?? 'application/octet-stream',
        // An asset's name contains a hash of its contents. The page names the current assets, so it is always
        // requested.
        'cache-control': name === page ? 'no-cache' : 'public, max-age=31536000, immutable',
        vary: 'origin, accept-encoding',
      })
      .send(isGzipped ? file.gzipped : file.plain);
  };
  app.get('/', (request, reply) => serve(page, request, reply));
  app.get<{ Params: { name: string } }>('/assets/:name', (request, reply) =>
    serve(`assets/${request.params.name}`, request, reply),
  );
}

function securityHeaders({ connectOrigins }: ConsoleOptions): Record<string, string> {
  const policy = [
    "default-src 'none'",
    "script-src 'self'",
    "style-src 'self'",
    "img-src 'self'",
    ["connect-src 'self'", ...connectOrigins].join(' '),
    "base-uri 'none'",
    "form-action 'none'",
    "frame-ancestors 'none'",
    // Together, these make the browser refuse any string that a script would insert as HTML.
    "require-trusted-types-for 'script'",
    "trusted-types 'none'",
  ];
  return {
    'content-security-policy': policy.join('; '),
    'x-content-type-options': 'nosniff',
    'referrer-policy': 'no-referrer',
  };
}

async function loadFiles(): Promise<ReadonlyMap<string, ConsoleFile>> {
  const names = [page, ...(await readdir(new URL('assets/', directory))).map((name) => `assets/${name}`)];
  const files = new Map<string, ConsoleFile>();

  for (const name of names) {
    const plain = await readFile(new URL(name, directory));
    files.set(name, { plain, gzipped: await promisify(gzip)(plain) });
  }
  return files;
}
