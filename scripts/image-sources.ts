/**
 * `node scripts/image-sources.ts SOURCE TARGET`: copies the sources that the image runs into TARGET, where pnpm has
 * installed the dependencies of the services and the CLI. Packages that pnpm skipped are left out.
 *
 * Types are stripped here, because stripping them at startup costs every process time and tens of megabytes.
 */
import { cpSync, existsSync, globSync, mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { stripTypeScriptTypes } from 'node:module';
import { basename, dirname, join } from 'node:path';
import { assetFiles, type Contents, contractFiles, reachableFiles, withExtension } from './reachable.ts';

const [source, target] = process.argv.slice(2);
if (source === undefined || target === undefined) throw new Error('usage: node scripts/image-sources.ts SOURCE TARGET');

for (const path of globSync(['*/package.json', '{packages,services,apps,tools}/*/package.json'], { cwd: target })) {
  const [from, to] = [join(source, dirname(path)), join(target, dirname(path))];
  if (existsSync(join(to, 'node_modules'))) {
    const manifest = JSON.parse(readFileSync(join(target, path), 'utf8')) as Contents;
    for (const file of assetFiles(from, manifest)) cpSync(join(from, file), join(to, file));
    for (const file of reachableFiles(from, manifest)) compile(join(from, file), join(to, file));
    writeFileSync(join(target, path), withExtension(JSON.stringify(manifest, undefined, 2), 'js'));
  } else rmSync(to, { recursive: true });
}
for (const file of globSync(['LICENSE', ...contractFiles], { cwd: source }))
  cpSync(join(source, file), join(target, file));

function compile(from: string, to: string): void {
  const code = withExtension(readFileSync(from, 'utf8'), 'js');
  mkdirSync(dirname(to), { recursive: true });
  writeFileSync(to.replace(/\.ts$/, '.js'), from.endsWith('.ts') ? stripTypeScriptTypes(code) : code);
  // A container's command may name an entry point, such as services/broker/src/main.ts.
  if (basename(to) === 'main.ts') writeFileSync(to, "import './main.js';\n");
}
