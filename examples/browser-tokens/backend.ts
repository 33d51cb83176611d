/** Serves the web app and creates its tokens. Records never pass through here: the browser talks to the gateway itself. */
import { readFile } from 'node:fs/promises';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { build } from 'esbuild';
import { backendPassword, connectAs, url } from './cluster.ts';

const client = await connectAs('backend', backendPassword());

/** A real backend would check the request's session cookie here, and choose the scope for that user. */
async function visitorToken(): Promise<string> {
  const { token } = await client.createToken({
    lifetimeMs: Number(process.env.TOKEN_MS ?? 30_000),
    scope: [
      { operation: 'READ', resourceType: 'topic', resourceName: 'room.lobby' },
      { operation: 'WRITE', resourceType: 'topic', resourceName: 'room.lobby' },
      { operation: 'READ', resourceType: 'topic', resourceName: 'room.news' },
    ],
  });
  return token;
}

const { outputFiles } = await build({
  entryPoints: [`${import.meta.dirname}/app.ts`],
  bundle: true,
  format: 'esm',
  target: 'es2022',
  write: false,
  define: { GATEWAY_URL: JSON.stringify(url) },
});

const routes = new Map<string, [type: string, respond: () => Promise<string | Uint8Array>]>([
  ['POST /token', ['text/plain', visitorToken]],
  ['GET /', ['text/html', () => readFile(`${import.meta.dirname}/index.html`)]],
  ['GET /style.css', ['text/css', () => readFile(`${import.meta.dirname}/../browser/style.css`)]],
  ['GET /app.js', ['text/javascript', async () => outputFiles[0]!.contents]],
]);

const server = createServer(async (request, response) => {
  const [type, respond] = routes.get(`${request.method} ${request.url}`) ?? [];
  if (respond === undefined) return void response.writeHead(404).end();
  try {
    const body = await respond();
    response.writeHead(200, { 'content-type': type, 'cache-control': 'no-store' }).end(body);
  } catch (error) {
    console.error(error);
    response.writeHead(503).end();
  }
});
server.listen(Number(process.env.PORT ?? 8000), '127.0.0.1', () => {
  console.log(`open http://127.0.0.1:${(server.address() as AddressInfo).port}/`);
});
