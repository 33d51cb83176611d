/** Serves the web app, creates its tokens and runs its jobs. The browser reads and writes at the gateway itself. */

import { hash, randomUUID } from 'node:crypto';
import { readFile } from 'node:fs/promises';
import { createServer, type IncomingMessage, type ServerResponse } from 'node:http';
import type { AddressInfo } from 'node:net';
import { codec } from '@fleetmq/client/node';
import { build } from 'esbuild';
import { backendPassword, connectAs, url } from './cluster.ts';

const client = await connectAs('backend', backendPassword());

/** Stands in for your own login: each browser gets a secret cookie, from which its user ID is derived. */
function userOf(request: IncomingMessage, response: ServerResponse): string {
  const session = /\bvisitor=([\w-]{36})/.exec(request.headers.cookie ?? '')?.[1] ?? randomUUID();
  response.setHeader('set-cookie', `visitor=${session}; HttpOnly; SameSite=Strict`);
  return `user-${hash('sha256', session).slice(0, 24)}`;
}

async function tokenFor(user: string): Promise<string> {
  const { token } = await client.createToken({
    subject: user,
    lifetimeMs: Number(process.env.TOKEN_MS ?? 900_000),
    scope: [
      { operation: 'READ', resourceType: 'key', resourceName: 'app.inbox', key: user },
      { operation: 'READ', resourceType: 'key', resourceName: 'app.inbox', key: 'everyone' },
      { operation: 'ALL', resourceType: 'key', resourceName: 'app.todos', keyPrefix: `${user}/` },
      { operation: 'ALL', resourceType: 'key', resourceName: 'app.reports', key: user },
    ],
  });
  return token;
}

const producer = client.producer();
client.queue('app.reports', { value: codec.json<boolean[]>(), result: codec.string }).work(async (job) => {
  // The gateway has recorded the subject, so the page cannot have forged it.
  await producer.send('app.inbox', 'Your report is ready.', { key: job.subject });
  return `${job.value.filter(Boolean).length} of ${job.value.length} done`;
});

const { outputFiles } = await build({
  entryPoints: [`${import.meta.dirname}/app.tsx`],
  bundle: true,
  format: 'esm',
  target: 'es2022',
  write: false,
  define: { GATEWAY_URL: JSON.stringify(url) },
});

const routes = new Map<string, [type: string, respond: (user: string) => Promise<string | Uint8Array>]>([
  ['POST /login', ['text/plain', async (user) => user]],
  ['POST /token', ['text/plain', tokenFor]],
  ['GET /', ['text/html', () => readFile(`${import.meta.dirname}/index.html`)]],
  ['GET /app.js', ['text/javascript', async () => outputFiles[0]!.contents]],
]);

const server = createServer(async (request, response) => {
  const [type, respond] = routes.get(`${request.method} ${request.url}`) ?? [];
  if (respond === undefined) return void response.writeHead(404).end();
  try {
    const body = await respond(userOf(request, response));
    response.writeHead(200, { 'content-type': type, 'cache-control': 'no-store' }).end(body);
  } catch (error) {
    console.error(error);
    response.writeHead(503).end();
  }
});
server.listen(Number(process.env.PORT ?? 8000), '127.0.0.1', () => {
  console.log(`open http://127.0.0.1:${(server.address() as AddressInfo).port}/`);
});
