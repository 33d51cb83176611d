/**
 * Bundles the command and the servers into apps/cli/dist/programs, from where `npm run fleetmq` and the tests start them.
 * workspace.ts runs this whenever one of the listed inputs has changed.
 */
import { mkdirSync, mkdtempDisposableSync, readdirSync, renameSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { bundleCommand, commandAndServers } from './bundle-programs.ts';
import { root } from './tools.ts';
import { inputsFileOf, programsDirectory } from './workspace.ts';

/** A server that is still running may load more files of its own build. Their names have hashes, so the builds can coexist. */
const keepEarlierBuildsMs = 24 * 60 * 60 * 1000;

export async function buildPrograms(): Promise<void> {
  mkdirSync(programsDirectory, { recursive: true });
  using scratch = mkdtempDisposableSync(`${programsDirectory}-`);
  const inputs = await bundleCommand({ directory: scratch.path, home: root });
  // A command that starts meanwhile must never find half of a file, or an entry file before its imports.
  const isEntry = (name: string): number => Number(name.replace(/\.js$/, '') in commandAndServers);
  for (const name of readdirSync(scratch.path).sort((left, right) => isEntry(left) - isEntry(right)))
    renameSync(join(scratch.path, name), join(programsDirectory, name));
  for (const name of readdirSync(programsDirectory)) {
    const path = join(programsDirectory, name);
    if (statSync(path).mtimeMs < Date.now() - keepEarlierBuildsMs) rmSync(path, { force: true });
  }
  const tools = ['scripts/bundle.ts', 'scripts/bundle-programs.ts', 'pnpm-lock.yaml'];
  writeFileSync(inputsFileOf('programs'), JSON.stringify([...new Set(inputs), ...tools]));
}

if (import.meta.main) await buildPrograms();
