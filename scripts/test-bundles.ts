/**
 * Bundles the programs that tests start hundreds of times, which halves the CPU time of each start. `test-loader.mjs` runs a
 * bundle in place of its entry file. Each module keeps its own `import.meta`, so it still finds its addons, workers and assets.
 */
import { readFile } from 'node:fs/promises';
import { pathToFileURL } from 'node:url';
import { build, type Plugin } from 'esbuild';
import { root } from './tools.ts';

const programs = [
  'services/broker/src/main.ts',
  'services/controller/src/main.ts',
  'services/gateway/src/main.ts',
  'apps/cli/src/main.ts',
  'apps/cli/src/server/main.ts',
];

const prelude = `import { createRequire as $createRequire } from 'node:module';
import { pathToFileURL as $pathToFileURL } from 'node:url';
const require = $createRequire(import.meta.url);
const $importMeta = (url) => ({ url, resolve: (name) => $pathToFileURL($createRequire(url).resolve(name)).href });`;

const keepLocations: Plugin = {
  name: 'keep-locations',
  setup(bundler) {
    bundler.onLoad({ filter: /\.ts$/ }, async ({ path }) => {
      const meta = `$importMeta(${JSON.stringify(pathToFileURL(path))})`;
      return { loader: 'ts', contents: (await readFile(path, 'utf8')).replaceAll('import.meta', () => meta) };
    });
  },
};

/** Writes each bundle to the path in `directory` that its entry file has in the workspace. */
export async function bundlePrograms(directory: string): Promise<void> {
  await build({
    absWorkingDir: root,
    entryPoints: programs,
    outbase: root,
    outdir: directory,
    outExtension: { '.js': '.ts' },
    bundle: true,
    platform: 'node',
    format: 'esm',
    keepNames: true,
    banner: { js: prelude },
    plugins: [keepLocations],
    logLevel: 'error',
  });
}

/** The flag that makes a process load `test-loader.mjs`, with the bundles in `directory`. */
export function loaderFlag(directory: string): string {
  const loader = new URL('./test-loader.mjs', import.meta.url);
  loader.searchParams.set('directory', directory);
  return `--import=${loader}`;
}
