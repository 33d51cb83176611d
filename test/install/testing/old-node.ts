/** Checks how an entry point refuses an old Node. */
import assert from 'node:assert/strict';

export const refusal = 'FleetMQ needs Node 26.8 or later, but this is Node 26.7.0.';

const claim = "Object.defineProperty(process.versions, 'node', { value: '26.7.0' });";
const listModules = `import { registerHooks } from 'node:module';
  registerHooks({ load: (url, context, next) => (console.log(url), next(url, context)) });`;

const flagFor = (source: string): string =>
  `--import=data:text/javascript,${encodeURIComponent(source).replace(/['()]/g, escape)}`;

/** Makes Node report an old version. */
export const oldNodeFlag: string = flagFor(claim);

/** Also prints the URL of every module that is loaded. */
export const listingOldNodeFlag: string = flagFor(claim + listModules);

/** A real old Node may be unable to parse any other module, so only `expected` and the check may have been loaded. */
export function assertLoadedOnly(stdout: string, expected: readonly string[]): void {
  const files = stdout.split('\n').filter((url) => url.startsWith('file:'));
  const names = new Set(files.map((url) => url.split('/').at(-1)));
  assert.deepEqual(names, new Set([...expected, 'supported-node.cjs']));
}
