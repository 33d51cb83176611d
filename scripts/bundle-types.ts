/** Bundles the declarations of a package's entry points, with those of the private packages that they refer to. */
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { build } from 'rolldown';
import { dts } from 'rolldown-plugin-dts';
import { root } from './tools.ts';

/** No ECMAScript target has the types of `await using` yet. */
const disposableTypes = '/// <reference lib="esnext.disposable" />';

const logger = { info: () => undefined, warn: console.warn, error: console.error };

/** Writes `NAME.d.ts` and `NAME.d.cts` into `directory` for each entry. `external` matches the packages that users install. */
export async function bundleTypes(
  input: Readonly<Record<string, string>>,
  directory: string,
  external: RegExp,
): Promise<void> {
  const { output } = await build({
    cwd: root,
    input,
    platform: 'node',
    external,
    logLevel: 'warn',
    checks: { pluginTimings: false },
    plugins: [dts({ dtsOnly: true, tsconfig: join(root, 'scripts', 'tsconfig.archives.json'), logger })],
    output: { postBanner: disposableTypes, minifyInternalExports: false },
    write: false,
  });
  mkdirSync(directory, { recursive: true });
  for (const file of output) {
    if (file.type !== 'chunk') continue;
    const path = join(directory, file.fileName);
    writeFileSync(path, file.code);
    // TypeScript before 5.8 does not let CommonJS import the declarations of an ES module.
    writeFileSync(path.replace(/ts$/, 'cts'), file.code.replace(/(?<=(?:from |import[ (])"\.\/[^"]+)\.js"/g, '.cjs"'));
  }
}
