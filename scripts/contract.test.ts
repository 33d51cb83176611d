/** Edits a copy of proto/. Each run of buf takes most of a second, so one run gets all edits, and each must have its own finding. */
import assert from 'node:assert/strict';
import { cpSync, mkdirSync, mkdtempDisposableSync, readFileSync, renameSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { test } from 'node:test';
import { baselines, checkCompatibility } from './contract.ts';
import { root, runTool } from './tools.ts';

/** Changes the proto/ directory at the given path. */
type Edit = (proto: string) => void;

const types = 'common/types.proto';
const messages = 'fleetmq/v1/fleetmq.proto';
const health = 'grpc/health/v1/health.proto';
const lastRelease = baselines.findLast((name) => /^\d/.test(name));

function replace(file: string, from: string | RegExp, to: string): Edit {
  return (proto) => {
    const before = readFileSync(join(proto, file), 'utf8');
    const after = before.replace(from, to);
    assert.notEqual(after, before, `${file} contains ${from}`);
    writeFileSync(join(proto, file), after);
  };
}

function append(file: string, text: string): Edit {
  return (proto) => writeFileSync(join(proto, file), `\n${text}\n`, { flag: 'a' });
}

function moveFile(from: string, to: string): Edit {
  return (proto) => {
    mkdirSync(dirname(join(proto, to)), { recursive: true });
    renameSync(join(proto, from), join(proto, to));
  };
}

const moveRawHeader: Edit = (proto) => {
  replace(messages, /^message RawHeader \{[^}]*\}/m, 'import "fleetmq/v1/header.proto";')(proto);
  const moved = 'syntax = "proto3"; package fleetmq.v1; message RawHeader { string name = 1; bytes value = 2; }';
  append('fleetmq/v1/header.proto', moved)(proto);
};

async function check(baseline: string, edits: readonly Edit[]) {
  using copy = mkdtempDisposableSync(join(tmpdir(), 'fleetmq-contract-'));
  cpSync(join(root, 'proto'), join(copy.path, 'proto'), { recursive: true });
  for (const edit of edits) edit(join(copy.path, 'proto'));
  return await checkCompatibility(baseline, copy.path);
}

const valueLosesPresence = replace(types, 'optional bytes value = 2;', 'bytes value = 2;');

const breakingEdits: Record<string, [Edit, RegExp]> = {
  'a field loses presence': [valueLosesPresence, /FIELD_SAME_CARDINALITY.*"value" on message "Record"/],
  'a field gains presence': [
    replace(types, 'uint32 major = 1;', 'optional uint32 major = 1;'),
    /FIELD_SAME_CARDINALITY.*"major"/,
  ],
  'a field gains presence in a file that buf.yaml exempts': [
    replace('client/producer.proto', 'bool is_retry = 19;', 'optional bool is_retry = 19;'),
    /FIELD_SAME_CARDINALITY.*"is_retry"/,
  ],
  'a field becomes repeated': [
    replace(types, 'string rack_id = 2;', 'repeated string rack_id = 2;'),
    /FIELD_SAME_CARDINALITY.*"rack_id"/,
  ],
  'a field gets another number': [
    replace(types, 'uint32 patch = 3;', 'uint32 patch = 900;'),
    /FIELD_NO_DELETE.*"patch"/,
  ],
  'a field is removed and reserved': [
    replace(messages, 'bool as_text = 9;', 'reserved 9; reserved "as_text";'),
    /FIELD_NO_DELETE.*"as_text"/,
  ],
  'a field gets a type with the same encoding': [
    replace(types, 'uint32 minor = 2;', 'uint64 minor = 2;'),
    /FIELD_SAME_TYPE.*"minor"/,
  ],
  'a map gets another type of value': [
    replace(messages, 'map<string, string> headers = 4;', 'map<string, bytes> headers = 4;'),
    /FIELD_SAME_TYPE.*"HeadersEntry"/,
  ],
  'a field is renamed': [replace(messages, 'bool tombstone = 6;', 'bool deleted = 6;'), /FIELD_SAME_NAME.*"tombstone"/],
  'a field gets another JSON name': [
    replace(messages, 'string job_id = 7;', 'string job_id = 7 [json_name = "job"];'),
    /FIELD_SAME_JSON_NAME.*"job_id"/,
  ],
  'a field moves into a oneof': [
    replace(messages, 'string text = 2;', 'oneof body { string text = 2; }'),
    /FIELD_SAME_ONEOF.*"text"/,
  ],
  'a oneof is renamed': [
    replace('controller/metadata_log.proto', 'oneof event {', 'oneof change {'),
    /ONEOF_NO_DELETE.*"event"/,
  ],
  'an enum value is removed and reserved': [
    replace(health, 'SERVICE_UNKNOWN = 3;', 'reserved 3; reserved "SERVICE_UNKNOWN";'),
    /ENUM_VALUE_NO_DELETE.*"3".*"ServingStatus"/,
  ],
  'an enum value is renamed': [replace(health, 'NOT_SERVING = 2;', 'DOWN = 2;'), /ENUM_VALUE_SAME_NAME.*"NOT_SERVING"/],
  'an RPC is removed': [replace(messages, /rpc RevokeTokens\(.*;/, ''), /RPC_NO_DELETE.*"RevokeTokens"/],
  'an RPC gets another request': [
    replace(messages, 'rpc Work(WorkRequest)', 'rpc Work(PullRequest)'),
    /RPC_SAME_REQUEST_TYPE.*"Work"/,
  ],
  'a request becomes a stream': [
    replace(messages, '(PublishRequest)', '(stream PublishRequest)'),
    /RPC_SAME_CLIENT_STREAMING.*"Publish"/,
  ],
  'a response stops being a stream': [
    replace(health, '(stream HealthCheckResponse)', '(HealthCheckResponse)'),
    /RPC_SAME_SERVER_STREAMING.*"Watch"/,
  ],
  'a service is renamed': [
    replace('broker/keys.proto', /^service /m, 'service Other'),
    /keys.proto.*SERVICE_NO_DELETE/,
  ],
  'a message moves to another file': [moveRawHeader, /MESSAGE_NO_DELETE.*"RawHeader"/],
  'a file is renamed': [moveFile('broker/suspicion.proto', 'broker/doubt.proto'), /FILE_NO_DELETE.*suspicion.proto/],
  'a file moves to another directory': [
    moveFile('grpc/reflection/v1alpha/reflection.proto', 'grpc/old/reflection.proto'),
    /FILE_NO_DELETE.*v1alpha\/reflection.proto/,
  ],
  'a package is renamed': [
    replace('grpc/reflection/v1/reflection.proto', 'package grpc.reflection.v1;', 'package grpc.reflection.v2;'),
    /FILE_SAME_PACKAGE.*grpc.reflection.v2/,
  ],
  'go_package changes': [replace(messages, ';fleetmqv1"', ';fleetmq"'), /fleetmq.proto.*FILE_SAME_GO_PACKAGE/],
  'java_package is added': [
    append(messages, 'option java_package = "io.fleetmq";'),
    /fleetmq.proto.*FILE_SAME_JAVA_PACKAGE/,
  ],
};

test('the check against the last release rejects every breaking edit', async (t) => {
  const edits = Object.values(breakingEdits).map(([edit]) => edit);
  const { code, output } = await check(lastRelease, edits);
  assert.equal(code, 1);
  for (const [name, [, finding]] of Object.entries(breakingEdits)) {
    await t.test(name, () => assert.match(output, finding));
  }
});

test("additions pass, and so do the design's exceptions", async () => {
  const additions = [
    replace(types, 'message Record {', 'message Record { optional string added = 900;'),
    replace('controller/metadata_log.proto', 'oneof event {', 'oneof event { string added = 900;'),
    replace(health, 'NOT_SERVING = 2;', 'NOT_SERVING = 2; ADDED = 900;'),
    replace(messages, 'service MessageService {', 'service MessageService { rpc Add(Added) returns (Added);'),
    append(messages, 'message Added {}'),
    append('fleetmq/v1/added.proto', 'syntax = "proto3"; package fleetmq.v1; service AddedService {}'),
  ];
  for (const baseline of [lastRelease, 'design']) {
    const { code, output } = await check(baseline, additions);
    assert.deepEqual({ code, output }, { code: 0, output: '' }, baseline);
  }
});

test('an exception covers only its own change of its own field, and fails once it is stale', async () => {
  const { code, output } = await check('design', [
    valueLosesPresence,
    replace(types, 'optional bytes key = 1;', 'repeated bytes key = 1;'),
    replace(types, 'uint32 compression_type = 5;', 'optional uint32 compression_type = 5;'),
  ]);
  assert.equal(code, 1);
  assert.match(output, /FIELD_SAME_CARDINALITY.*"compression_type" on message "Record"/);
  assert.match(output, /FIELD_SAME_CARDINALITY.*"key" on message "Record".*"repeated"/);
  assert.match(output, /exception that buf no longer reports.*"value"/);
});

test('plain buf breaking passes against the last release', async () => {
  const { code, output } = await runTool('buf', ['breaking', '--against', `proto/baseline/${lastRelease}.binpb`]);
  assert.deepEqual({ code, output }, { code: 0, output: '' });
});

test('the check fails if buf cannot compare', async () => {
  const { code, output } = await checkCompatibility('absent');
  assert.notEqual(code, 0);
  assert.match(output, /absent\.binpb/);
});
