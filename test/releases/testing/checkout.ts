/**
 * Extracts a released commit from git history so that its services can run. It needs no network: the release's own
 * packages are linked to each other, and third-party ones to those that this checkout has installed.
 */
import { execFileSync, spawnSync } from 'node:child_process';
import { existsSync, globSync, mkdirSync, readFileSync, symlinkSync } from 'node:fs';
import { dirname, join } from 'node:path';

const root = join(import.meta.dirname, '../../..');

/** The commit of 0.9.0. */
export const lastRelease = '6f9300a9293927c5857a1671efd989a606da379c';

/** False in a shallow clone or a source archive. */
export function hasCommit(commit) {
  return spawnSync('git', ['cat-file', '-e', `${commit}^{commit}`], { cwd: root }).status === 0;
}

export function checkOut(commit, target) {
  mkdirSync(target, { recursive: true });
  const archive = join(target, 'release.tar');
  execFileSync('git', ['archive', '--output', archive, commit, 'gen', 'packages', 'services'], { cwd: root });
  execFileSync('tar', ['-xf', archive], { cwd: target });
  const packages = globSync(['gen/package.json', '{packages,services}/*/package.json'], { cwd: target }).map(
    (path) => ({
      ...JSON.parse(readFileSync(join(target, path), 'utf8')),
      directory: dirname(path),
    }),
  );
  const own = new Map(packages.map(({ name, directory }) => [name, join(target, directory)]));
  for (const { directory, dependencies, optionalDependencies } of packages) {
    for (const name of Object.keys({ ...dependencies, ...optionalDependencies })) {
      const source = own.get(name) ?? installed(name, directory);
      if (source === undefined) continue;
      const link = join(target, directory, 'node_modules', name);
      mkdirSync(dirname(link), { recursive: true });
      symlinkSync(source, link);
    }
  }
}

/** A dependency that has since moved to another package is found where pnpm hoists it. */
function installed(name, directory) {
  return [directory, 'node_modules/.pnpm'].map((parent) => join(root, parent, 'node_modules', name)).find(existsSync);
}
