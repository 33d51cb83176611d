/** Collects the license texts of the libraries in a bundle, which must ship with it. */
import { globSync, readFileSync } from 'node:fs';
import { resolve } from 'node:path';
import { root } from './tools.ts';

/** `modules` are the paths of the bundled files, either absolute or relative to the workspace. */
export function licensesOf(modules: readonly string[]): string {
  const directories = modules.flatMap(
    (path) => /.*node_modules\/(?:@[^/]+\/)?[^/]+/.exec(path.replaceAll('\\', '/')) ?? [],
  );
  const sections = [...new Set(directories)].sort().map((directory) => {
    const cwd = resolve(root, directory);
    const read = (file: string): string => readFileSync(resolve(cwd, file), 'utf8');
    const { name, version, license } = JSON.parse(read('package.json')) as Record<string, string>;
    return [`${name} ${version} (${license})`, ...globSync('{LICEN[CS]E,NOTICE}*', { cwd }).map(read)].join('\n\n');
  });
  return `${sections.join('\n\n')}\n`;
}
