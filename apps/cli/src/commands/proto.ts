/** `fleetmq proto export`, which works on local files. Without `--force`, it writes nothing if it would change an existing file. */
import { existsSync, globSync, mkdirSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import { basename, dirname, join, resolve, sep } from 'node:path';
import { fileURLToPath } from 'node:url';
import { UsageError } from '../failure.ts';
import { type OutputFormat, printOne } from '../output/print.ts';
import { countOf } from '../output/words.ts';
import { type BufLayout, bufLayoutOf, ownBufConfig } from '../proto/buf-layout.ts';
import { bufTemplate, usualTemplateName } from '../proto/buf-template.ts';
import {
  type Destination,
  exportedFiles,
  type Files,
  type Selection,
  serviceConfigName,
} from '../proto/exported-files.ts';
import type { Terminal } from '../terminal.ts';

interface ExportOptions {
  readonly output: OutputFormat;
  readonly goPackage?: string;
  readonly only?: Selection;
  readonly force?: boolean;
}

const placeholderGoPackage = 'example.com/app';

export async function exportProto(terminal: Terminal, directory: string, options: ExportOptions): Promise<void> {
  if (directory === '' || statSync(directory, { throwIfNoEntry: false })?.isDirectory() === false)
    throw new UsageError(`"${directory}" is not a directory`);
  const goPackage = options.goPackage ?? goPackageOf(resolve(directory));
  const layout = bufLayoutOf(resolve(directory));
  const destination: Destination = { goPackage: goPackage ?? placeholderGoPackage, layout };
  const template = bufTemplate(destination, readIfPresent(join(directory, usualTemplateName)));
  const protoFiles = exportedFiles(readContract(), options.only ?? 'all', destination);
  const files = new Map([[template.name, template.text], ...protoFiles]);
  if (layout.kind === 'excluded') files.set('buf.yaml', ownBufConfig);
  if (options.force !== true) refuseChanges(directory, files);
  for (const [path, text] of files) {
    const file = join(directory, path);
    mkdirSync(dirname(file), { recursive: true });
    writeFileSync(file, text);
  }
  const result = { directory, goPackage, files: [...files.keys()], goCommand: template.command };
  await printOne(terminal, options.output, result, () => [
    `wrote ${countOf(files.size, 'file')} to ${directory}; its ${template.name} has the commands that generate stubs`,
    goPackage === undefined
      ? 'no go.mod was found, so for Go, export again with --go-package and --force'
      : `Go programs import the stubs from ${goPackage}/fleetmq/...`,
    `to generate Go stubs, run this in that directory: ${template.command}`,
    ...notesOn(layout, directory),
  ]);
}

function notesOn(layout: BufLayout, directory: string): string[] {
  if (layout.kind === 'invalid')
    return [`${layout.config} was ignored, so correct it and export again with --force: ${layout.reason}`];
  if (layout.kind !== 'member') return [];
  const excluded = layout.pathInModule === '' ? join(directory, 'fleetmq') : directory;
  return [
    `the files belong to a module of ${layout.config}, so the project's buf lint and buf generate include them`,
    `to prevent that, exclude ${excluded} from that module, and export again with --force`,
  ];
}

function readIfPresent(file: string): string | undefined {
  return existsSync(file) ? readFileSync(file, 'utf8') : undefined;
}

function readContract(): Files {
  const cwd = fileURLToPath(new URL('../../../../proto', import.meta.url));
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
