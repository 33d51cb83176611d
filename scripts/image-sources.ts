/**
 * `node scripts/image-sources.ts SOURCE TARGET`: copies the sources that the image runs into TARGET, where pnpm has
 * installed the dependencies of the services and the CLI. Packages that pnpm skipped are left out.
 */
import { cpSync, existsSync, globSync, readFileSync, rmSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { assetFiles, type Contents, reachableFiles } from './reachable.ts';

const [source, target] = process.argv.slice(2);
if (source === undefined || target === undefined) throw new Error('usage: node scripts/image-sources.ts SOURCE TARGET');

for (const path of globSync(['*/package.json', '{packages,services,apps}/*/package.json'], { cwd: target })) {
  const [from, to] = [join(source, dirname(path)), join(target, dirname(path))];
  if (existsSync(join(to, 'node_modules'))) {
    const manifest = JSON.parse(readFileSync(join(target, path), 'utf8')) as Contents;
    const files = [...reachableFiles(from, manifest), ...assetFiles(from, manifest)];
    for (const file of files) cpSync(join(from, file), join(to, file));
  } else rmSync(to, { recursive: true });
}
