/**
 * Shares module resolutions among the processes of one test run. A service imports about 800 modules, and resolving them takes
 * a third of its startup CPU time, which Node's compile cache does not save. `test.ts` loads this through NODE_OPTIONS, with
 * the path of a new cache file in the `file` parameter of the URL, so no entry outlives the run.
 *
 * It affects only TypeScript programs in the workspace, and it never caches a failure.
 */
import { existsSync, readFileSync, renameSync, writeFileSync } from 'node:fs';
import module from 'node:module';
import { fileURLToPath } from 'node:url';

const root = new URL('..', import.meta.url).href;
const file = new URL(import.meta.url).searchParams.get('file');
const program = process.argv[1] ?? '';
if (program.startsWith(fileURLToPath(root)) && program.endsWith('.ts')) shareResolutions();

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
