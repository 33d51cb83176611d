/** Bundles and serves the page. The page itself talks only to the FleetMQ gateway. */
import { context } from 'esbuild';

export async function servePage(gatewayUrl: string, port: number): Promise<AsyncDisposable & { url: string }> {
  const bundler = await context({
    absWorkingDir: import.meta.dirname,
    entryPoints: ['web/index.html', 'web/style.css', 'web/app.ts'],
    loader: { '.html': 'copy' },
    define: { GATEWAY_URL: JSON.stringify(gatewayUrl) },
    bundle: true,
    minify: true,
    format: 'esm',
    target: 'es2022',
    outdir: 'web',
    write: false,
  });
  const server = await bundler.serve({ servedir: 'web', host: '127.0.0.1', port });
  return { url: `http://127.0.0.1:${server.port}/`, [Symbol.asyncDispose]: () => bundler.dispose() };
}
