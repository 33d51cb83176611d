/** Serves the web app and its few calls. Messages do not pass through here: pages read and write them at the gateway. */
import { createServer, type IncomingMessage, type ServerResponse } from 'node:http';
import type { AddressInfo } from 'node:net';
import { basename, extname } from 'node:path';
import { text } from 'node:stream/consumers';
import { build } from 'esbuild';
import { logIn, logOut, userOf } from './accounts.ts';
import { url } from './cluster.ts';
import { createRoom, createToken, deleteMessage, invite, remove } from './rooms.ts';
import { Refusal } from './service.ts';

const { outputFiles } = await build({
  entryPoints: ['index.html', 'style.css', 'app.tsx'].map((name) => `${import.meta.dirname}/web/${name}`),
  loader: { '.html': 'copy' },
  define: { GATEWAY_URL: JSON.stringify(process.env.GATEWAY_URL ?? url) },
  bundle: true,
  minify: true,
  format: 'esm',
  target: 'es2022',
  outdir: 'web',
  write: false,
});
const types: Record<string, string> = { '.html': 'text/html', '.css': 'text/css', '.js': 'text/javascript' };

async function call(request: IncomingMessage, response: ServerResponse): Promise<unknown> {
  // A form on another site cannot send this header.
  if (request.headers['x-chat'] === undefined) throw new Refusal(403, 'The header X-Chat is missing.');
  if (!(Number(request.headers['content-length']) <= 4096)) throw new Refusal(413, 'The request is too large.');
  const form = new URLSearchParams(await text(request));
  const field = (name: string): string => form.get(name) ?? '';
  const integer = (name: string): number => Number.parseInt(field(name), 10);
  if (request.url === '/login') {
    const session = await logIn(field('user'), field('password'));
    const secure = request.headers['x-forwarded-proto'] === 'https' ? '; Secure' : '';
    response.setHeader('set-cookie', `chat=${session}; Max-Age=2592000; HttpOnly; SameSite=Strict${secure}`);
    return;
  }
  const session = /(?:^|; )chat=([\w-]+)/.exec(request.headers.cookie ?? '')?.[1] ?? '';
  const user = await userOf(session);
  if (request.url === '/user') return user;
  if (user === undefined) throw new Refusal(401, 'Please log in.');
  if (request.url === '/logout') return logOut(user, session);
  if (request.url === '/token') return createToken(user);
  if (request.url === '/create') return createRoom(user, field('name'));
  if (request.url === '/invite') return invite(user, field('room'), field('user'));
  if (request.url === '/remove') return remove(user, field('room'), field('user'));
  if (request.url === '/delete') return deleteMessage(user, field('room'), integer('partition'), integer('offset'));
  throw new Refusal(404, 'Not found.');
}

const server = createServer(async (request, response) => {
  const send = (status: number, body: unknown, type = 'text/plain'): void => {
    response.writeHead(status, { 'content-type': `${type}; charset=utf-8`, 'cache-control': 'no-store' }).end(body);
  };
  try {
    if (request.method === 'POST') return send(200, await call(request, response));
    const name = request.url?.split('?')[0]?.slice(1) || 'index.html';
    const file = outputFiles.find(({ path }) => basename(path) === name);
    if (file === undefined) throw new Refusal(404, 'Not found.');
    send(200, file.contents, types[extname(name)]);
  } catch (error) {
    if (error instanceof Refusal) return send(error.status, error.message);
    console.error(error);
    send(503, 'The chat is unavailable. Please try again.');
  }
});
server.listen(Number(process.env.PORT ?? 8000), '127.0.0.1', () => {
  console.log(`open http://127.0.0.1:${(server.address() as AddressInfo).port}/`);
});
