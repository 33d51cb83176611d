/** Bundles and serves the page. The page itself talks only to the FleetMQ gateway. */
import { context } from 'esbuild';

const bundler = await context({
  absWorkingDir: import.meta.dirname,
  entryPoints: ['chat.ts'],
  bundle: true,
  format: 'esm',
  target: 'es2022',
  outdir: '.',
  write: false,
  define: { GATEWAY_URL: JSON.stringify(process.env.FLEETMQ_URL ?? 'http://127.0.0.1:7600') },
});
const { port } = await bundler.serve({ servedir: '.', host: '127.0.0.1', port: Number(process.env.PORT ?? 8000) });
console.log(`open http://127.0.0.1:${port}/`);
