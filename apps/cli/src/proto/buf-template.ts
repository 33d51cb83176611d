/** Decides how `buf generate` is run on an export, and writes its template. It never takes the name of a user's own template. */
import { shellWord } from '@fleetmq/shared';
import type { Destination } from './exported-files.ts';

export const usualTemplateName = 'buf.gen.yaml';
const separateTemplateName = 'buf.gen.fleetmq.yaml';
/** Every release's template begins with this line, by which a later export recognizes it. */
const firstLine = '# Run one of these commands in this directory.';

export interface BufTemplate {
  readonly name: string;
  readonly text: string;
  /** Writes the Go stubs when it is run in the export's directory. */
  readonly command: string;
}

/** `existing` is the text of the directory's buf.gen.yaml, if it has one. */
export function bufTemplate({ goPackage, layout }: Destination, existing: string | undefined): BufTemplate {
  const isTaken = existing === undefined ? layout.kind === 'shared' : !existing.startsWith(firstLine);
  const name = isTaken ? separateTemplateName : usualTemplateName;
  let command = 'buf generate';
  if (isTaken) command += ` --template ${name}`;
  if (layout.kind === 'shared') command += ` --config '{"version":"v2"}'`;
  const pathInModule = layout.kind === 'member' ? layout.pathInModule : '';
  const text = `${firstLine} Each writes the stubs next to the .proto files.
#   Go:     ${command}
#   Python: ${pythonCommand(pathInModule)}
version: v2
inputs:
  - directory: ${moduleRoot(pathInModule)}
    paths: [fleetmq]
${pathInModule === '' ? managedGo(goPackage) : goPlugins(JSON.stringify(`module=${goPackage}`))}`;
  return { name, text, command };
}

function moduleRoot(pathInModule: string): string {
  return pathInModule === '' ? '.' : pathInModule.replace(/[^/]+/g, '..');
}

function pythonCommand(pathInModule: string): string {
  const protoc = 'python -m grpc_tools.protoc -I. --python_out=. --grpc_python_out=.';
  if (pathInModule === '') return `${protoc} fleetmq/*/*.proto`;
  return `(cd ${moduleRoot(pathInModule)} && ${protoc} ${shellWord(pathInModule)}/fleetmq/*/*.proto)`;
}

/** A prefix fits only if the files' paths begin at this directory. Otherwise the files declare their own import paths. */
function managedGo(goPackage: string): string {
  return `managed:
  enabled: true
  override:
    # The Go import path of this directory.
    - file_option: go_package_prefix
      value: ${JSON.stringify(goPackage)}
${goPlugins('paths=source_relative')}`;
}

function goPlugins(option: string): string {
  return `plugins:
  - local: [go, run, google.golang.org/protobuf/cmd/protoc-gen-go@v1.36.12]
    out: .
    opt: ${option}
  - local: [go, run, google.golang.org/grpc/cmd/protoc-gen-go-grpc@v1.6.2]
    out: .
    opt: ${option}
`;
}
