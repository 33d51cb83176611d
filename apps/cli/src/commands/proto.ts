/** `fleetmq proto export`, which works on local files. Without `--force`, it writes nothing if it would change an existing file. */
import { existsSync, globSync, mkdirSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import { basename, dirname, join, resolve, sep } from 'node:path';
import { fileURLToPath } from 'node:url';
import { UsageError } from '../failure.ts';
import { type OutputFormat, printOne } from '../output/print.ts';
import { countOf } from '../output/words.ts';
import { exportedFiles, type Files, serviceConfigName } from '../proto/exported-files.ts';
import type { Terminal } from '../terminal.ts';

interface ExportOptions {
  readonly output: OutputFormat;
  readonly goPackage?: string;
  readonly force?: boolean;
}

const placeholderGoPackage = 'example.com/app';

export async function exportProto(terminal: Terminal, directory: string, options: ExportOptions): Promise<void> {
  if (directory === '' || statSync(directory, { throwIfNoEntry: false })?.isDirectory() === false)
    throw new UsageError(`"${directory}" is not a directory`);
  const goPackage = options.goPackage ?? goPackageOf(resolve(directory));
  const files = exportedFiles(readContract(), goPackage ?? placeholderGoPackage);
  if (options.force !== true) refuseChanges(directory, files);
  for (const [path, text] of files) {
    const file = join(directory, path);
    mkdirSync(dirname(file), { recursive: true });
    writeFileSync(file, text);
  }
  await printOne(terminal, options.output, { directory, goPackage, files: [...files.keys()] }, () => [
    `wrote ${countOf(files.size, 'file')} to ${directory}; its buf.gen.yaml has the commands that generate stubs`,
    goPackage === undefined
      ? 'no go.mod was found, so for Go, set go_package_prefix in that file'
      : `Go programs import the stubs from ${goPackage}/fleetmq/...`,
  ]);
}

/** An archive has `proto/` inside the package @fleetmq/gen, while a clone and the image have it beside that package. */
function readContract(): Files {
  const gen = fileURLToPath(new URL('../..', import.meta.resolve('@fleetmq/gen/common/types')));
  const cwd = existsSync(join(gen, 'proto')) ? join(gen, 'proto') : join(gen, '../proto');
  const paths = globSync(['**/*.proto', serviceConfigName], { cwd });
  return new Map(paths.map((path) => [path.replaceAll(sep, '/'), readFileSync(join(cwd, path), 'utf8')]));
}

/** Returns the import path of an absolute directory, if it is inside a Go module. */
function goPackageOf(directory: string): string | undefined {
  const goMod = join(directory, 'go.mod');
  if (existsSync(goMod)) return /^\s*module\s+"?([^\s"]+)/m.exec(readFileSync(goMod, 'utf8'))?.[1];
  if (dirname(directory) === directory) return undefined;
  const parent = goPackageOf(dirname(directory));
  return parent && `${parent}/${basename(directory)}`;
}

function refuseChanges(directory: string, files: Files): void {
  const changed: string[] = [];
  for (const [path, text] of files) {
    const file = join(directory, path);
    if (existsSync(file) && readFileSync(file, 'utf8') !== text) changed.push(file);
  }
  if (changed.length === 0) return;
  throw new UsageError(
    `nothing was written, because the export would change ${changed.join(', ')}`,
    'export to another directory, or add --force to replace what is there',
  );
}
