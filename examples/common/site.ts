/** Bundles and serves a web app, with its login and its few calls. Records do not pass through here: pages use the gateway. */
import { once } from 'node:events';
import { createServer, type IncomingMessage, type ServerResponse } from 'node:http';
import type { AddressInfo } from 'node:net';
import { basename, extname } from 'node:path';
import { text } from 'node:stream/consumers';
import { build, type OutputFile } from 'esbuild';
import type { Accounts, User } from './accounts.ts';
import { Refusal } from './refusal.ts';

/** Handles a POST of a user who has logged in. `field` reads the request's form. */
type Call = (user: User, field: (name: string) => string) => Promise<unknown>;

export interface SiteOptions {
  /** Names the session's cookie. */
  readonly app: string;
  /** The paths of the pages, their styles and their scripts. */
  readonly files: string[];
  /** The gateway's address as browsers see it. */
  readonly gatewayUrl: string;
  readonly port: number;
  readonly accounts: Accounts;
  /** By path. Every app needs `/token` and `/delete-account`. */
  readonly calls: Readonly<Record<`/${string}`, Call>>;
}

export interface Site extends AsyncDisposable {
  readonly url: string;
}

const types: Record<string, string> = { '.html': 'text/html', '.css': 'text/css', '.js': 'text/javascript' };

export async function serveSite(options: SiteOptions): Promise<Site> {
  const files = await bundle(options);
  const server = createServer(async (request, response) => {
    const send = (status: number, body: unknown, type = 'text/plain'): void => {
      response.writeHead(status, { 'content-type': `${type}; charset=utf-8`, 'cache-control': 'no-store' }).end(body);
    };
    try {
      if (request.method === 'POST') return send(200, await call(options, request, response));
      const name = request.url?.split('?')[0]?.slice(1) || 'index.html';
      const file = files.find(({ path }) => basename(path) === name);
      if (file === undefined) throw new Refusal(404, 'Not found.');
      send(200, file.contents, types[extname(name)]);
    } catch (error) {
      if (error instanceof Refusal) return send(error.status, error.message);
      console.error(error);
      send(503, `The ${options.app} is unavailable. Please try again.`);
    }
  });
  await once(server.listen(options.port, '127.0.0.1'), 'listening');
  const { port } = server.address() as AddressInfo;
  return { url: `http://127.0.0.1:${port}/`, [Symbol.asyncDispose]: () => server[Symbol.asyncDispose]() };
}

async function bundle({ files, gatewayUrl }: SiteOptions): Promise<OutputFile[]> {
  const { outputFiles } = await build({
    entryPoints: files,
    loader: { '.html': 'copy' },
    define: { GATEWAY_URL: JSON.stringify(gatewayUrl) },
    bundle: true,
    minify: true,
    format: 'esm',
    target: 'es2022',
    outdir: 'web',
    write: false,
  });
  return outputFiles;
}

async function call(site: SiteOptions, request: IncomingMessage, response: ServerResponse): Promise<unknown> {
  const { app, accounts, calls } = site;
  // A form on another site cannot send this header.
  if (request.headers['x-requested-with'] === undefined)
    throw new Refusal(403, 'The header X-Requested-With is missing.');
  if (!(Number(request.headers['content-length']) <= 4096)) throw new Refusal(413, 'The request is too large.');
  const form = new URLSearchParams(await text(request));
  const field = (name: string): string => form.get(name) ?? '';
  if (request.url === '/login') {
    const session = await accounts.logIn(field('user'), field('password'));
    const secure = request.headers['x-forwarded-proto'] === 'https' ? '; Secure' : '';
    response.setHeader('set-cookie', `${app}=${session}; Max-Age=2592000; HttpOnly; SameSite=Strict${secure}`);
    return;
  }
  const session = new RegExp(`(?:^|; )${app}=([\\w-]+)`).exec(request.headers.cookie ?? '')?.[1] ?? '';
  const user = await accounts.userOf(session);
  if (request.url === '/user') return JSON.stringify(user ?? { id: '', name: '' });
  if (user === undefined) throw new Refusal(401, 'Please log in.');
  if (request.url === '/logout') return accounts.logOut(user, session);
  const handle = new Map(Object.entries(calls)).get(request.url ?? '');
  if (handle === undefined) throw new Refusal(404, 'Not found.');
  return handle(user, field);
}
