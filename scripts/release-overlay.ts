/**
 * Builds a directory in which a release's tests find this checkout's product. The tests, and the manual and examples that they
 * run, come from git history. Everything else is a symbolic link into this checkout, which is never written to.
 */
import { existsSync, globSync, readdirSync, readFileSync, renameSync, symlinkSync, writeFileSync } from 'node:fs';
import { join, sep } from 'node:path';
import { run } from './programs.ts';
import { blackBoxTests, isLeftOut, replacements } from './release-tests.ts';
import { root } from './tools.ts';

/** These get nothing from this checkout but their dependencies. */
const wholeDirectories = ['test', 'docs', 'examples'];

/** Fills the empty directory `target`, and returns the release's black-box test files. */
export async function buildOverlay(commit: string, target: string): Promise<string[]> {
  const paths = [...wholeDirectories, 'README.md', ...blackBoxTests.map((glob) => `:(glob)${glob}`)];
  await run('git', ['archive', '--output', join(target, 'release.tar'), commit, ...paths], { cwd: root });
  await run('tar', ['-xf', 'release.tar'], { cwd: target });
  await borrowHistory(target);
  await hideNewRpcs(commit, target);
  // The links would add this checkout's tests to the list.
  const files = globSync(blackBoxTests, { cwd: target }).map((file) => file.replaceAll(sep, '/'));
  for (const file of new Set([...files, ...globSync('test/**/testing/*.ts', { cwd: target })]))
    adapt(join(target, file));
  linkMissing(target, '');
  return files.filter((file) => !isLeftOut(file)).sort();
}

/** The shop starts on an earlier release, which it takes from git. An empty repository can read our commits without writing to ours. */
async function borrowHistory(target: string): Promise<void> {
  const objects = await run('git', ['rev-parse', '--path-format=absolute', '--git-path', 'objects'], { cwd: root });
  await run('git', ['init', '--quiet'], { cwd: target });
  writeFileSync(join(target, '.git/objects/info/alternates'), objects);
}

/**
 * Some tests call every RPC that they find in gen/, which is this checkout's. They cannot build a valid request for an RPC that was
 * added later, so this wraps the module that lists the RPCs in one that keeps only the release's.
 */
async function hideNewRpcs(commit: string, target: string): Promise<void> {
  const directory = join(target, 'test/contract/testing');
  if (!existsSync(join(directory, 'contract.ts'))) return;
  const marker = '@generated from rpc ';
  const lines = await run('git', ['grep', '-h', '-o', `${marker}.*`, commit, '--', 'gen/es'], { cwd: root });
  const released = lines.trim().replaceAll(marker, '').split('\n');
  const wrapper = `
    import { methods as all } from './current-contract.ts';
    export * from './current-contract.ts';
    const released = ${JSON.stringify(released)};
    export const methods = all.filter(({ parent, name }) => released.includes(parent.typeName + '.' + name));`;
  renameSync(join(directory, 'contract.ts'), join(directory, 'current-contract.ts'));
  writeFileSync(join(directory, 'contract.ts'), wrapper);
}

function adapt(file: string): void {
  let text = readFileSync(file, 'utf8');
  for (const [from, to] of Object.entries(replacements)) text = text.replaceAll(from, to);
  writeFileSync(file, text);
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
