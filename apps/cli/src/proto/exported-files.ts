/**
 * Decides which .proto files `fleetmq proto export` writes, and what they contain. Go's registry and Python's modules name a file by
 * its path, so `common/types.proto` would clash with an application's own. An export never changes a protobuf package or a name.
 */
import { posix } from 'node:path';
import { assert } from '@fleetmq/shared';
import type { BufLayout } from './buf-layout.ts';

/** Contents by relative path, with forward slashes. */
export type Files = ReadonlyMap<string, string>;

export const serviceConfigName = 'grpc-service-config.json';

export type Selection = 'all' | 'v1' | 'client';

/** The files with each selection's services. gRPC's libraries bring their own for health and reflection. */
const serviceFiles: Readonly<Record<Selection, RegExp>> = {
  all: /^(client\/|fleetmq\/|streaming\/|controller\/admin\.proto$)/,
  v1: /^fleetmq\/v1\//,
  client: /^client\/(producer|consumer|metadata)\.proto$/,
};
/** A client needs these to read the details of an error, although a service may not import them. */
const errorFiles: readonly string[] = ['common/errors.proto', 'common/status.proto'];
/** Matches the path in an import, unless it is one of protobuf's well-known types. */
const importedPath = /(?<=^import (?:public )?")(?!google\/protobuf\/)[^"]+/gm;

export interface Destination {
  /** The Go import path of the directory that receives the files. */
  readonly goPackage: string;
  readonly layout: BufLayout;
}

/** `contract` has the files of `proto/`. */
export function exportedFiles(contract: Files, selection: Selection, { goPackage, layout }: Destination): Files {
  const read = (path: string): string => {
    const text = contract.get(path);
    assert(text !== undefined, `the installed contract has no ${path}`);
    return text;
  };
  const selected = [...contract.keys()].filter((path) => serviceFiles[selection].test(path));
  const paths = new Set([...selected, ...errorFiles]);
  // Iterating over a Set also visits the elements that are added meanwhile.
  for (const path of paths) {
    for (const [imported] of read(path).matchAll(importedPath)) paths.add(imported);
  }
  const files = new Map<string, string>();
  files.set(serviceConfigName, read(serviceConfigName));
  for (const path of [...paths].sort()) {
    let text = read(path).replace(importedPath, prefixed);
    if (layout.kind === 'member') {
      text = withImportsFrom(layout.pathInModule, text);
      text = withGoPackage(posix.join(goPackage, posix.dirname(prefixed(path))), text);
    }
    files.set(prefixed(path), text);
  }
  return files;
}

function prefixed(path: string): string {
  return path.startsWith('fleetmq/') ? path : `fleetmq/${path}`;
}

/** buf resolves every import from the root of the module. */
function withImportsFrom(pathInModule: string, text: string): string {
  return text.replace(importedPath, (path) => posix.join(pathInModule, path));
}

/** The project's own `buf generate` also compiles this file, and Go's plugin fails on a file that has no import path. */
function withGoPackage(importPath: string, text: string): string {
  const declaredPath = /(?<=^option go_package = ")[^";]+/m;
  if (declaredPath.test(text)) return text.replace(declaredPath, () => importPath);
  return `${text}\noption go_package = ${JSON.stringify(importPath)};\n`;
}
