/**
 * The release's version, which is written only in the root package.json. The archives take it from here. The product's code
 * and the Helm chart cannot read that file, so `npm run generate` writes their copies and `npm run check` compares them.
 */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { root } from './tools.ts';

const read = (path: string): string => readFileSync(join(root, path), 'utf8');

export const version: string = JSON.parse(read('package.json')).version;

/** Returns the text that each file with a copy of the version must have, by its path in the repository. */
export function versionedFiles(): Record<string, string> {
  const chart = 'deploy/helm/fleetmq/Chart.yaml';
  return {
    [chart]: read(chart).replace(/^(version|appVersion): .*/gm, `$1: ${version}`),
    'packages/shared/src/release.ts': `// Generated from the root package.json by \`npm run generate\`. Do not edit.

/** The version of this FleetMQ release. */
export const releaseVersion: string = '${version}';
`,
  };
}
