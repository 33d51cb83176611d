/**
 * Serves the web console and the manual, which scripts/build-console.ts and scripts/build-manual.ts write to this package's
 * dist. The files are public and hold no data, so they need no login. They are read once, at the first request, and no path
 * from a request reaches the file system.
 */
import { readdir, readFile } from 'node:fs/promises';
import { extname, join, relative, sep } from 'node:path';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { brotliCompress, constants, gzip } from 'node:zlib';
import type { FastifyInstance, FastifyReply, FastifyRequest } from 'fastify';
import type { GatewayConfig } from '../../config.ts';

export interface ConsoleOptions {
  /** The origins that the page may call besides its own. */
  readonly connectOrigins: readonly string[];
}

type Site = 'console' | 'manual';

interface StaticFile {
  readonly plain: Buffer;
  /** Each encoding is computed when it is first requested. */
  readonly encoded: Partial<Record<Encoding, Promise<Buffer>>>;
}

/** Quality 10 saves about 6% and takes ten times as long, which for a large file would delay the first page by seconds. */
function brotliQualityOf(plain: Buffer): number {
  return plain.length <= 64 * 1024 ? 10 : 6;
}

/** In order of preference. */
const encoders = {
  br: (plain: Buffer) =>
    promisify(brotliCompress)(plain, { params: { [constants.BROTLI_PARAM_QUALITY]: brotliQualityOf(plain) } }),
  gzip: (plain: Buffer) => promisify(gzip)(plain),
};
type Encoding = keyof typeof encoders;

const frontPage = 'index.html';

const contentTypes: Readonly<Record<string, string>> = {
  '.html': 'text/html; charset=utf-8',
  '.js': 'text/javascript; charset=utf-8',
  '.css': 'text/css; charset=utf-8',
  '.svg': 'image/svg+xml',
  '.png': 'image/png',
  '.json': 'application/json',
  '.txt': 'text/plain; charset=utf-8',
};

/** Returns undefined if the console, and with it the manual, is turned off. */
export function consoleOptionsOf({ console, security }: GatewayConfig): ConsoleOptions | undefined {
  if (!console.enabled) return undefined;
  const { issuer } = security.oidc;
  return { connectOrigins: [...(issuer === undefined ? [] : [new URL(issuer).origin]), ...console['connect-origins']] };
}

export function addConsole(app: FastifyInstance, options: ConsoleOptions): void {
  const serveConsole = fileServer('console', options.connectOrigins);
  app.get('/', (request, reply) => serveConsole(frontPage, request, reply));
  app.get<{ Params: { name: string } }>('/assets/:name', (request, reply) =>
    serveConsole(`assets/${request.params.name}`, request, reply),
  );

  const serveManual = fileServer('manual', []);
  // The location is relative, so that it keeps the prefix of a reverse proxy.
  app.get('/docs', (_request, reply) => reply.redirect('docs/'));
  // Conditions and messages cite pages by their path in the repository, such as docs/operating/runbooks.md.
  app.get<{ Params: { '*': string } }>('/docs/*', (request, reply) =>
    serveManual(request.params['*'].replace(/\.md$/, '.html') || frontPage, request, reply),
  );
}

function fileServer(site: Site, connectOrigins: readonly string[]) {
  let loading: Promise<ReadonlyMap<string, StaticFile>> | undefined;

  return async (name: string, request: FastifyRequest, reply: FastifyReply): Promise<FastifyReply> => {
    loading ??= loadFiles(site);
    const files = await loading.catch((error: NodeJS.ErrnoException) => {
      loading = undefined;
      if (error.code !== 'ENOENT') throw error;
    });
    if (files === undefined) return reply.code(503).send({ error: `the ${site} is not built: run \`npm run setup\`` });
    const file = files.get(name);
    if (file === undefined) return reply.code(404).send({ error: `the ${site} has no such file` });
    const encoding = chooseEncoding(request.headers['accept-encoding'] ?? '');
    const body = encoding === undefined ? file.plain : await encode(file, encoding);
    return reply
      .headers({
        ...securityHeaders(name, connectOrigins),
        ...(encoding && { 'content-encoding': encoding }),
        'content-type': contentTypes[extname(name)] ?? 'application/octet-stream',
        // An asset's name contains a hash of its contents. A page names the current assets, so it is always requested.
        'cache-control': name.startsWith('assets/') ? 'public, max-age=31536000, immutable' : 'no-cache',
        vary: 'origin, accept-encoding',
      })
      .send(body);
  };
}

function chooseEncoding(accepted: string): Encoding | undefined {
  const entries = accepted.toLowerCase().split(',');
  const names = entries
    .filter((entry) => !/;\s*q=0(\.0*)?\s*$/.test(entry))
    .map((entry) => entry.split(';')[0]?.trim());
  return (Object.keys(encoders) as Encoding[]).find((name) => names.includes(name));
}

function encode(file: StaticFile, encoding: Encoding): Promise<Buffer> {
  file.encoded[encoding] ??= encoders[encoding](file.plain);
  return file.encoded[encoding];
}

function securityHeaders(name: string, connectOrigins: readonly string[]): Record<string, string> {
  const policy = [
    "default-src 'none'",
    "script-src 'self'",
    // An SVG image cannot load a style sheet, so its colors for both themes are inline.
    name.endsWith('.svg') ? "style-src 'unsafe-inline'" : "style-src 'self'",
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

async function loadFiles(site: Site): Promise<ReadonlyMap<string, StaticFile>> {
  const directory = fileURLToPath(new URL(`../../../dist/${site}/`, import.meta.url));
  const files = new Map<string, StaticFile>();

  for (const entry of await readdir(directory, { recursive: true, withFileTypes: true })) {
    if (entry.isDirectory()) continue;
    const path = join(entry.parentPath, entry.name);
    const plain = await readFile(path);
    files.set(relative(directory, path).replaceAll(sep, '/'), { plain, encoded: {} });
  }
  // The console's first build writes its page last.
  if (!files.has(frontPage)) throw Object.assign(new Error(`${directory} has no ${frontPage}`), { code: 'ENOENT' });
  return files;
}
