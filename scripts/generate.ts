/**
 * Generates gen/es from proto/, docs/reference/errors.md from the catalogue, the import rules of biome.json, and the copies
 * of the version. All of them are committed, and `npm run check` compares them.
 */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { conditionsPage, conditionsPagePath } from './conditions-page.ts';
import { errorsPage, errorsPagePath } from './errors-page.ts';
import { biomePath, updatedBiomeConfig } from './import-rules.ts';
import { root, runTool } from './tools.ts';
import { versionedFiles } from './version.ts';

writeFileSync(errorsPagePath, errorsPage());
writeFileSync(conditionsPagePath, conditionsPage());
for (const [path, text] of Object.entries(versionedFiles())) writeFileSync(join(root, path), text);
const biomeConfig = updatedBiomeConfig();
if (biomeConfig !== undefined) {
  writeFileSync(biomePath, biomeConfig);
  process.exitCode = (await runTool('biome', ['format', '--write', biomePath], { show: true })).code;
}
process.exitCode ||= (await runTool('buf', ['generate'], { show: true })).code;
