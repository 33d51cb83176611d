/** `fleetmq schema set`, `check`, `get`, `list` and `delete`. */
import { writeFile } from 'node:fs/promises';
import type { Admin, SchemaFinding, SchemaSource, SchemaSummary, TopicSchema } from '@fleetmq/client';
import {
  enforcementWarnings,
  type FieldOutline,
  findSchema,
  jsonSchemaText,
  outlineMessages,
} from '@fleetmq/client/formats';
import { confirm, type DestructiveOptions, requireConfirmable } from '../confirm.ts';
import { CommandError, exitCode, UsageError } from '../failure.ts';
import { readSchemaFile } from '../input/schema-file.ts';
import { openSource } from '../input/source.ts';
import { say } from '../output/notices.ts';
import { type Block, type Column, printOne, printRows, table } from '../output/print.ts';
import { countOf, listOf } from '../output/words.ts';
import { type CommonOptions, sayDone, withClient } from '../session.ts';
import { type Terminal, write } from '../terminal.ts';

interface FileOptions extends CommonOptions {
  readonly message?: string;
  readonly encoding?: string;
  readonly force?: boolean;
}

interface VersionOption {
  readonly version?: number;
}

const findingColumns: Column<SchemaFinding>[] = [
  { title: 'KIND', value: ({ kind }) => kind },
  { title: 'AGAINST', value: ({ version }) => `version ${version}` },
  { title: 'RULE', value: ({ rule }) => rule },
  { title: 'CHANGE', value: ({ message }) => message },
];

const versionColumns: Column<SchemaSummary>[] = [
  { title: 'TOPIC', value: ({ topic }) => topic },
  { title: 'VERSION', value: ({ version }) => version, align: 'right' },
  { title: 'FORMAT', value: ({ format }) => format },
  { title: 'MESSAGE', value: ({ message }) => message || '-' },
  { title: 'CREATED', value: ({ createdAtMs }) => new Date(createdAtMs).toISOString() },
  { title: 'FORCED', value: ({ forced }) => (forced ? 'yes' : 'no') },
];

const fieldColumns: Column<FieldOutline>[] = [
  { title: 'NUMBER', value: ({ number }) => number, align: 'right' },
  { title: 'FIELD', value: ({ name }) => name },
  { title: 'TYPE', value: ({ type }) => type },
  { title: '', value: ({ note }) => note },
];

export async function setSchema(terminal: Terminal, topic: string, path: string, options: FileOptions): Promise<void> {
  const result = await withSource(terminal, topic, path, options, (admin, source) =>
    admin.schemas.set(topic, source, { force: options.force }),
  );
  const { unchanged, version, earlierVersion, findings, warnings } = result;
  await warn(terminal, options, warnings);
  await printOne(terminal, options.output, result, () => [
    `${titleOf(result)}: ${unchanged ? 'unchanged' : 'added'}`,
    ...(earlierVersion > 0 ? [describeSuperseded(earlierVersion, version)] : []),
    ...(findings.length > 0 ? ['--force overrode these findings:', table(findings, findingColumns)] : []),
  ]);
}

export async function checkSchema(
  terminal: Terminal,
  topic: string,
  path: string,
  options: FileOptions & { readonly rejectSuperseded?: boolean },
): Promise<void> {
  const result = await withSource(terminal, topic, path, options, (admin, source) =>
    admin.schemas.check(topic, source, { rejectSuperseded: options.rejectSuperseded }),
  );
  const { compatible, unchanged, newestVersion, earlierVersion, findings, warnings } = result;
  await warn(terminal, options, warnings);
  await printOne(terminal, options.output, { topic, ...result }, () => {
    if (!compatible) return [table(findings, findingColumns)];
    if (earlierVersion > 0) return [describeSuperseded(earlierVersion, newestVersion)];
    if (newestVersion === 0) return [`the schema is valid, and ${topic} has no version to compare it with`];
    return [`the schema is ${unchanged ? 'the same as' : 'compatible with'} version ${newestVersion} of ${topic}`];
  });
  if (compatible) return;
  throw new CommandError({
    exitCode: exitCode.failed,
    code: 'SCHEMA_INCOMPATIBLE',
    message: `${countOf(findings.length, 'finding')} against the schema of ${topic}`,
    advice: 'undo these changes, or accept them with fleetmq schema set --force',
  });
}

function describeSuperseded(earlier: number, newest: number): string {
  return `the schema is the same as the earlier version ${earlier}, and version ${newest} stays in effect; to go back, use fleetmq schema set --force`;
}

async function warn(terminal: Terminal, options: CommonOptions, warnings: readonly string[]): Promise<void> {
  for (const warning of warnings) await say(terminal, options, `warning: ${warning}`);
}

/** Reads the file before it connects, so that a mistake in it is reported without a cluster. */
async function withSource<Result>(
  terminal: Terminal,
  topic: string,
  path: string,
  options: FileOptions,
  use: (admin: Admin, source: SchemaSource) => Promise<Result>,
): Promise<Result> {
  if (path === '-' && [options.passwordFile, options.tokenFile].includes('-')) {
    throw new UsageError('stdin cannot hold both the schema and the credentials', 'give the schema as a file');
  }
  using input = await openSource(path, terminal.stdin);
  const file = await readSchemaFile(input.read(terminal.interrupted), options.encoding);
  if ('jsonSchema' in file && options.message !== undefined) {
    throw new UsageError('--message is for protobuf, but the file is a JSON Schema', 'omit --message');
  }
  return await withClient(terminal, options, async ({ admin }) => {
    if ('jsonSchema' in file) return await use(admin, file);
    const message = options.message ?? (await findSchema(admin, topic))?.message ?? '';
    return await use(admin, { ...file, message }).catch((error: Error) => {
      throw message === '' ? new UsageError(error.message, 'name the message with --message') : error;
    });
  });
}

export async function getSchema(
  terminal: Terminal,
  topic: string,
  options: CommonOptions & VersionOption & { readonly out?: string },
): Promise<void> {
  const { version, out } = options;
  const schema = await withClient(terminal, options, ({ admin }) => admin.schemas.get(topic, { version }));
  await warn(terminal, options, enforcementWarnings(schema));
  const { content, ...summary } = schema;
  const isProtobuf = schema.format === 'protobuf';
  if (out === undefined) {
    const body = isProtobuf
      ? { messages: outlineMessages(schema), content: { base64: content.toBase64() } }
      : { content: new TextDecoder().decode(content) };
    await printOne(terminal, options.output, { ...summary, ...body }, () => [titleOf(schema), ...bodyOf(schema)]);
  } else if (out !== '-') {
    await writeFile(out, content);
    await sayDone(terminal, options, `wrote ${titleOf(schema)} to ${out}`, { ...summary, file: out });
  } else if (terminal.isOutputTerminal) {
    throw new UsageError('--out - writes raw bytes, and stdout is a terminal', 'give a file, or omit --out');
  } else await write(terminal.stdout, content);
}

function bodyOf(schema: TopicSchema): Block[] {
  if (schema.format !== 'protobuf') return ['', ...jsonSchemaText(schema).split('\n')];
  return outlineMessages(schema).flatMap(({ name, fields }) => ['', `message ${name}`, table(fields, fieldColumns)]);
}

export async function listSchemas(
  terminal: Terminal,
  topic: string | undefined,
  options: CommonOptions,
): Promise<void> {
  const versions = await withClient(terminal, options, ({ admin }) =>
    topic === undefined ? admin.schemas.list() : admin.schemas.versions(topic),
  );
  await printRows(terminal, options.output, versions, versionColumns);
  if (versions.length === 0) await say(terminal, options, 'no topic has a schema; fleetmq schema set adds one');
}

export async function deleteSchema(
  terminal: Terminal,
  topic: string,
  options: DestructiveOptions & VersionOption,
): Promise<void> {
  const { version } = options;
  requireConfirmable(terminal, options, `delete ${version ? `version ${version} of ` : ''}the schema of ${topic}`);
  await withClient(terminal, options, async ({ admin }) => {
    const doomed = version ? [await admin.schemas.get(topic, { version })] : await admin.schemas.versions(topic);
    const versions = doomed.map((each) => each.version);
    const what = `version${versions.length > 1 ? 's' : ''} ${listOf(versions.map(String))} of the schema of ${topic}`;
    const plan = { action: `delete ${what}`, plain: { topic, versions, deleted: false } };
    if (!(await confirm(terminal, options, plan))) return;
    await admin.schemas.delete(topic, { version });
    await sayDone(terminal, options, `deleted ${what}`, { topic, versions, deleted: true });
  });
}

function titleOf({ topic, version, message }: SchemaSummary): string {
  return `version ${version} of the schema of ${topic} (${message ? `protobuf ${message}` : 'JSON Schema'})`;
}
