/**
 * Shortens the startup of the processes of one test run. A program that `test-bundles.ts` has bundled runs from its bundle. The
 * others share their module resolutions, which take a third of their startup CPU time and are not in Node's compile cache.
 * `test.ts` loads this through NODE_OPTIONS, with a new `directory` as a parameter of the URL, so nothing outlives the run.
 *
 * It affects only TypeScript programs in the workspace, and it never caches a failure.
 */
import { existsSync, readFileSync, renameSync, writeFileSync } from 'node:fs';
import module from 'node:module';
import { join, relative } from 'node:path';
import { fileURLToPath, pathToFileURL } from 'node:url';

const root = new URL('..', import.meta.url).href;
const directory = new URL(import.meta.url).searchParams.get('directory');
const file = join(directory, 'resolutions.json');
// The command's launcher imports its main module.
const program = (process.argv[1] ?? '').replace(join('bin', 'fleetmq.mjs'), join('src', 'main.ts'));
if (program.startsWith(fileURLToPath(root)) && program.endsWith('.ts')) {
  const bundle = join(directory, relative(fileURLToPath(root), program));
  if (existsSync(bundle)) substitute(bundle);
  else shareResolutions();
}

/** The bundle gets a URL of its own, because the compile cache has one entry for each URL. */
function substitute(bundle) {
  const entry = pathToFileURL(program).href;
  const url = `${entry}?bundle`;
  module.registerHooks({
    resolve(specifier, context, nextResolve) {
      const resolved = nextResolve(specifier, context);
      return resolved.url === entry ? { url } : resolved;
    },
    load(wanted, context, nextLoad) {
      if (wanted !== url) return nextLoad(wanted, context);
      return { format: 'module', source: readFileSync(bundle, 'utf8'), shortCircuit: true };
    },
  });
}

function shareResolutions() {
  const cache = new Map(readEntries());
  const initialSize = cache.size;
  process.once('exit', () => cache.size > initialSize && save(cache));
  module.registerHooks({
    resolve(specifier, context, nextResolve) {
      const { parentURL = '', conditions } = context;
      if (!parentURL.startsWith(root)) return nextResolve(specifier, context);
      const key = `${conditions} ${parentURL.slice(root.length, parentURL.lastIndexOf('/'))} ${specifier}`;
      const [path, format] = cache.get(key) ?? [];
      // JSON stores a missing format as null, which `require` would take for JavaScript.
      if (path !== undefined) return { url: root + path, format: format ?? undefined, shortCircuit: true };
      const resolved = nextResolve(specifier, context);
      if (resolved.url.startsWith(root)) cache.set(key, [resolved.url.slice(root.length), resolved.format]);
      return resolved;
    },
  });
}

function readEntries() {
  return existsSync(file) ? JSON.parse(readFileSync(file, 'utf8')) : [];
}

/** If two processes save at once, one's entries are lost, and a later process adds them again. */
function save(cache) {
  const temporary = `${file}.${process.pid}`;
  try {
    writeFileSync(temporary, JSON.stringify([...new Map([...readEntries(), ...cache])]));
    renameSync(temporary, file);
  } catch {
    // Some tests make a process run out of file descriptors or disk space. That must not change its exit code.
  }
}
