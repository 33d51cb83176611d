/**
 * Builds a directory in which a release's tests find this checkout's product. The tests, and the manual and examples that they
 * run, come from git history. Everything else is a symbolic link into this checkout, which is never written to.
 */
import { existsSync, globSync, readdirSync, symlinkSync } from 'node:fs';
import { join, sep } from 'node:path';
import { run } from './programs.ts';
import { blackBoxTests, isLeftOut } from './release-tests.ts';
import { root } from './tools.ts';

/** These get nothing from this checkout but their dependencies. */
const wholeDirectories = ['test', 'docs', 'examples'];

/** Fills the empty directory `target`, and returns the release's black-box test files. */
export async function buildOverlay(commit: string, target: string): Promise<string[]> {
  const paths = [...wholeDirectories, 'README.md', ...blackBoxTests.map((glob) => `:(glob)${glob}`)];
  await run('git', ['archive', '--output', join(target, 'release.tar'), commit, ...paths], { cwd: root });
  await run('tar', ['-xf', 'release.tar'], { cwd: target });
  // The links would add this checkout's tests to the list.
  const files = globSync(blackBoxTests, { cwd: target }).map((file) => file.replaceAll(sep, '/'));
  linkMissing(target, '');
  return files.filter((file) => !isLeftOut(file)).sort();
}

function linkMissing(target: string, directory: string): void {
  for (const entry of readdirSync(join(root, directory), { withFileTypes: true })) {
    if (wholeDirectories.includes(directory) && entry.name !== 'node_modules') continue;
    const path = join(directory, entry.name);
    if (existsSync(join(target, path))) {
      if (entry.isDirectory()) linkMissing(target, path);
    } else if (!entry.name.startsWith('.')) symlinkSync(join(root, path), join(target, path));
  }
}
