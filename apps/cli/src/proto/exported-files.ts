/**
 * Decides which files `fleetmq proto export` writes, and what they contain. Go's registry and Python's modules name a file by its
 * path, so `common/types.proto` would clash with an application's own. Only paths and imports change, never a package or a name.
 */
import { assert } from '@fleetmq/shared';

/** Contents by relative path, with forward slashes. */
export type Files = ReadonlyMap<string, string>;

export const serviceConfigName = 'grpc-service-config.json';

/** The files whose services a gateway serves. gRPC's libraries bring their own for health and reflection. */
const clientFacing = /^(client\/|fleetmq\/|streaming\/|controller\/admin\.proto$)/;
/** Matches the path in an import, unless it is one of protobuf's well-known types. */
const importedPath = /(?<=^import (?:public )?")(?!google\/protobuf\/)[^"]+/gm;

/** `contract` has the files of `proto/`. `goPackage` is the import path of the directory that receives the result. */
export function exportedFiles(contract: Files, goPackage: string): Files {
  const read = (path: string): string => {
    const text = contract.get(path);
    assert(text !== undefined, `the installed contract has no ${path}`);
    return text;
  };
  const paths = new Set([...contract.keys()].filter((path) => clientFacing.test(path)));
  // Iterating over a Set also visits the elements that are added meanwhile.
  for (const path of paths) {
    for (const [imported] of read(path).matchAll(importedPath)) paths.add(imported);
  }
  const files = new Map<string, string>();
  files.set('buf.gen.yaml', bufTemplate(goPackage));
  files.set(serviceConfigName, read(serviceConfigName));
  for (const path of [...paths].sort()) files.set(prefixed(path), read(path).replace(importedPath, prefixed));
  return files;
}

function prefixed(path: string): string {
  return path.startsWith('fleetmq/') ? path : `fleetmq/${path}`;
}

function bufTemplate(goPackage: string): string {
  return `# Run one of these commands in this directory. Each writes the stubs next to the .proto files.
#   Go:     buf generate
#   Python: python -m grpc_tools.protoc -I. --python_out=. --grpc_python_out=. fleetmq/*/*.proto
version: v2
inputs:
  - directory: .
    paths: [fleetmq]
managed:
  enabled: true
  override:
    # The Go import path of this directory.
    - file_option: go_package_prefix
      value: ${JSON.stringify(goPackage)}
plugins:
  - local: [go, run, google.golang.org/protobuf/cmd/protoc-gen-go@v1.36.12]
    out: .
    opt: paths=source_relative
  - local: [go, run, google.golang.org/grpc/cmd/protoc-gen-go-grpc@v1.6.2]
    out: .
    opt: paths=source_relative
`;
}
