/** Where prepare.ts installs the archives of this checkout and of the last release. */
import { join } from 'node:path';
import { root } from '../../scripts/tools.ts';

export type Release = 'current' | 'last';

export function projectOf(release: Release): string {
  return join(root, 'node_modules', '.cache', 'shop', release);
}

export function commandOf(release: Release): string[] {
  return [process.execPath, join(projectOf(release), 'node_modules', '.bin', 'fleetmq')];
}
