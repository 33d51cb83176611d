/** Builds descriptor sets with the real `buf`, as a user would. */
import { execFileSync } from 'node:child_process';
import { mkdirSync, mkdtempDisposableSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';

const buf = join(import.meta.dirname, '../../../../node_modules/.bin/buf');

/** The names and numbers of the protovalidate rules that tests use. Their meaning comes from the library. */
const validateProto = `syntax = "proto2";
package buf.validate;
import "google/protobuf/descriptor.proto";
extend google.protobuf.MessageOptions { optional MessageRules message = 1159; }
extend google.protobuf.FieldOptions { optional FieldRules field = 1159; optional PredefinedRules predefined = 1160; }
message Rule { optional string id = 1; optional string message = 2; optional string expression = 3; }
message MessageRules { repeated Rule cel = 3; }
message PredefinedRules { repeated Rule cel = 1; }
message FieldRules { optional Int32Rules int32 = 3; optional StringRules string = 14; repeated Rule cel = 23; optional bool required = 25; }
message Int32Rules { optional int32 gt = 4; }
message StringRules { optional uint64 min_len = 2; optional string pattern = 6; extensions 1000 to max; }
`;

/** `source` is shop.proto. `others` maps further paths to their sources. */
export function buildProtobuf(source: string, others: Readonly<Record<string, string>> = {}): Uint8Array {
  using directory = mkdtempDisposableSync(join(tmpdir(), 'fleetmq-schema-'));
  const files = { 'shop.proto': source, 'buf/validate/validate.proto': validateProto, ...others };
  for (const [name, text] of Object.entries(files)) {
    mkdirSync(dirname(join(directory.path, name)), { recursive: true });
    writeFileSync(join(directory.path, name), text);
  }
  return new Uint8Array(execFileSync(buf, ['build', '-o', '-'], { cwd: directory.path, maxBuffer: 2 ** 26 }));
}

/** Returns a descriptor set whose `shop.Order` has this body. `declarations` are added to its file. */
export function buildOrder(body: string, declarations = ''): { protobuf: Uint8Array; message: string } {
  const imports = ['any', 'duration', 'struct', 'timestamp', 'wrappers'].map(
    (name) => `import "google/protobuf/${name}.proto";`,
  );
  const head = `syntax = "proto3"; package shop; import "buf/validate/validate.proto"; ${imports.join(' ')}`;
  return { protobuf: buildProtobuf(`${head}\nmessage Order { ${body} }\n${declarations}`), message: 'shop.Order' };
}
