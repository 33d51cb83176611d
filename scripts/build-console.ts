/**
 * Bundles apps/console into services/gateway/dist/console, from where the gateway serves and ships it. workspace.ts runs this
 * whenever one of the listed inputs has changed. It must run without dev dependencies.
 */
import { mkdirSync, readdirSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import { build, type Metafile } from 'esbuild';
import { licensesOf } from './licenses.ts';
import { root } from './tools.ts';

const source = 'apps/console/src';
const entries = ['main.tsx', 'styles/index.css', 'logo.svg'];
const dist = join(root, 'services', 'gateway', 'dist');
const assets = join(dist, 'console', 'assets');

/** The oldest browsers that have the CSS function light-dark(). */
export const browserTargets: string[] = ['chrome123', 'firefox120', 'safari17.5'];

export async function buildConsole(): Promise<void> {
  const { outputFiles, metafile } = await build({
    absWorkingDir: root,
    entryPoints: entries.map((entry) => `${source}/${entry}`),
    outdir: assets,
    entryNames: '[name]-[hash]',
    loader: { '.svg': 'copy' },
    bundle: true,
    splitting: true,
    minify: true,
    format: 'esm',
    target: browserTargets,
    legalComments: 'none',
    metafile: true,
    write: false,
    logLevel: 'warning',
  });
  // The page is replaced after its assets, and old assets are removed last, so a running gateway never finds a broken page.
  mkdirSync(assets, { recursive: true });
  for (const { path, contents } of outputFiles) replaceFile(path, contents);
  replaceFile(join(dist, 'console', 'index.html'), pageOf(metafile));
  replaceFile(join(dist, 'console', 'licenses.txt'), licensesOf(Object.keys(metafile.inputs)));
  const current = outputFiles.map(({ path }) => basename(path));
  for (const name of readdirSync(assets)) if (!current.includes(name)) rmSync(join(assets, name), { force: true });

  const sources = Object.keys(metafile.inputs).filter((path) => !path.includes('node_modules/'));
  const inputs = [...sources, `${source}/index.html`, 'scripts/build-console.ts', 'pnpm-lock.yaml'];
  replaceFile(join(dist, 'console-inputs.json'), JSON.stringify(inputs));
}

function pageOf({ outputs }: Metafile): string {
  let page = readFileSync(join(root, source, 'index.html'), 'utf8').replace(/ *<!--.*-->\r?\n/, '');
  for (const entry of entries) {
    const input = `${source}/${entry}`;
    const output = Object.entries(outputs).find(([, { inputs }]) => input in inputs)?.[0];
    if (output === undefined) throw new Error(`the build has no output for ${input}`);
    page = page.replace(`"${entry}"`, `"assets/${basename(output)}"`);
  }
  return page;
}

function replaceFile(path: string, contents: string | Uint8Array): void {
  const temporary = join(dist, `console-${process.pid}.tmp`);
  writeFileSync(temporary, contents);
  renameSync(temporary, path);
}

if (import.meta.main) await buildConsole();
