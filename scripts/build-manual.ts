/**
 * Builds the manual into services/gateway/dist/manual, from where the gateway serves and ships it. With `--site`, as
 * `npm run docs:site` passes, the same files go to dist/site instead. It must run without dev dependencies.
 */
import assert from 'node:assert/strict';
import { existsSync, mkdirSync, mkdtempDisposableSync, renameSync, writeFileSync } from 'node:fs';
import { dirname, extname, join } from 'node:path';
import { build } from 'esbuild';
import { browserTargets } from './build-console.ts';
import { licensesOf } from './licenses.ts';
import { escapeHtml } from './manual-code.ts';
import { assetPath, type IndexEntry, ManualPages, type Page, relativeUrl } from './manual-pages.ts';
import { searchTerms } from './manual-terms.ts';
import { print, root } from './tools.ts';

const dist = join(root, 'services', 'gateway', 'dist');

/** The paths of the files that every page needs, by their extension. */
type SharedAssets = Record<string, string>;

export async function buildManual(): Promise<void> {
  const inputs = await writeManual(join(dist, 'manual'));
  const scripts = ['build-manual', 'manual-code', 'manual-pages', 'manual-terms'].map((name) => `scripts/${name}.ts`);
  writeFileSync(join(dist, 'manual-inputs.json'), JSON.stringify([...inputs, ...scripts, 'pnpm-lock.yaml']));
}

/** Replaces `target`, and returns the sources that were read. */
async function writeManual(target: string): Promise<string[]> {
  const manual = new ManualPages(root);
  const index = manual.index();
  const { outputFiles, metafile } = await build({
    absWorkingDir: root,
    entryPoints: ['manual/manual.ts', 'manual/manual.css', 'logo.svg'].map((entry) => `apps/console/src/${entry}`),
    outdir: target,
    entryNames: '[name]',
    loader: { '.svg': 'copy' },
    bundle: true,
    minify: true,
    target: browserTargets,
    legalComments: 'none',
    metafile: true,
    write: false,
    logLevel: 'warning',
  });

  const files = new Map<string, string | Uint8Array>(manual.assets);
  const shared: SharedAssets = {};
  const search = { path: 'search.json', contents: JSON.stringify(searchEntriesOf(manual.pages, index)) };
  for (const { path, contents } of [...outputFiles, search]) {
    const asset = assetPath(`manual${extname(path)}`, contents);
    shared[extname(path)] = asset;
    files.set(asset, contents);
  }
  for (const page of manual.pages) {
    assert.ok(!files.has(page.path), `${page.source} and another file would both become ${page.path}`);
    files.set(page.path, layOut(page, index, shared));
  }
  files.set('licenses.txt', licensesOf(Object.keys(metafile.inputs)));
  replaceDirectory(target, files);
  return [...manual.inputs, ...Object.keys(metafile.inputs).filter((path) => !path.includes('node_modules/'))];
}

/** Returns the `SearchEntry` objects of apps/console/src/manual/search.ts. The index page only repeats the others' titles. */
function searchEntriesOf(all: readonly Page[], index: readonly IndexEntry[]): object[] {
  const pages = all.filter(({ path }) => path !== 'README.html');
  const labels = labelsByTarget(pages);
  return pages.flatMap(({ path, title, sections }) =>
    sections.map(({ anchor, heading, passages, codeBlocks }) => {
      const url = anchor === '' ? path : `${path}#${anchor}`;
      return {
        url,
        page: title,
        heading,
        terms: searchTerms[url.replace('.html', '')] ?? '',
        labels: [...(labels.get(url) ?? [])].join(', '),
        summary: index.find((entry) => entry.path === path)?.summary ?? '',
        passages: passages.map((text) => text.replace(/\s+/g, ' ').trim()).filter((text) => text !== ''),
        codeBlocks,
      };
    }),
  );
}

/** What the links to each page or section call it. */
function labelsByTarget(pages: readonly Page[]): Map<string, Set<string>> {
  const base = 'manual:/';
  const labels = new Map<string, Set<string>>();
  for (const { path, links } of pages) {
    for (const { target, label } of links) {
      const url = new URL(target, base + path).href.replace(base, '');
      labels.set(url, (labels.get(url) ?? new Set<string>()).add(label));
    }
  }
  return labels;
}

function layOut(page: Page, index: readonly IndexEntry[], shared: SharedAssets): string {
  const url = (path = ''): string => relativeUrl(page.path, path);
  const groups = [...Map.groupBy(index, ({ group }) => group)].map(([group, entries], position) => {
    const links = entries.map(({ path, title }) => {
      const current = path === page.path ? ' aria-current="page"' : '';
      return `<a href="${url(path)}"${current}>${escapeHtml(title)}</a>`;
    });
    const isListed = ({ path }: IndexEntry): boolean => path === page.path;
    const isOpen = index.some(isListed) ? entries.some(isListed) : position === 0;
    return `<details${isOpen ? ' open' : ''}><summary>${escapeHtml(group)}</summary>${links.join('')}</details>`;
  });
  const sections = page.sections
    .filter(({ depth }) => depth === 2)
    .map(({ anchor, heading }) => `<li><a href="#${anchor}">${escapeHtml(heading)}</a></li>`);
  const outline = `<details class="outline"><summary>On this page</summary><ul>${sections.join('')}</ul></details>`;
  // The ID of <main> has a capital letter, so no heading's anchor can equal it.
  return `<!doctype html>
<html lang="en">
<head>
<meta charset="utf-8">
<meta name="viewport" content="width=device-width, initial-scale=1">
<title>${escapeHtml(page.title)} · FleetMQ manual</title>
<link rel="icon" href="${url(shared['.svg'])}">
<link rel="stylesheet" href="${url(shared['.css'])}">
<script defer src="${url(shared['.js'])}"></script>
</head>
<body>
<header>
<a class="skip" href="#Content">Skip to the content</a>
<a class="brand" href="${url('index.html')}"><img src="${url(shared['.svg'])}" alt="FleetMQ"><span>Manual</span></a>
<search data-entries="${url(shared['.json'])}" hidden>
<input type="search" aria-label="Search the manual" aria-keyshortcuts="/" placeholder="Search">
<div class="results" tabindex="-1"><p role="status"></p><ol></ol></div>
</search>
<a href="${url('README.html')}">Contents</a>
<button type="button" aria-label="Switch the theme" title="Switch the theme" hidden></button>
</header>
<nav aria-label="Pages">${groups.join('\n')}</nav>
<main id="Content" tabindex="-1">
${sections.length > 2 ? page.html.replace('</h1>', () => `</h1>\n${outline}`) : page.html}
</main>
</body>
</html>
`;
}

/** The files are written elsewhere first, so that a running gateway never finds half of a manual. */
function replaceDirectory(target: string, files: ReadonlyMap<string, string | Uint8Array>): void {
  mkdirSync(dirname(target), { recursive: true });
  using scratch = mkdtempDisposableSync(`${target}-`);
  for (const [path, contents] of files) {
    const file = join(scratch.path, 'new', path);
    mkdirSync(dirname(file), { recursive: true });
    writeFileSync(file, contents);
  }
  if (existsSync(target)) renameSync(target, join(scratch.path, 'old'));
  renameSync(join(scratch.path, 'new'), target);
}

if (import.meta.main && process.argv.includes('--site')) {
  const site = join(root, 'dist', 'site');
  await writeManual(site);
  print(`The manual is in ${site}. Any web server can serve it, under any path.`);
} else if (import.meta.main) await buildManual();
