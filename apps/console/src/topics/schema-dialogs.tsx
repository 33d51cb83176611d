/** The dialogs that add a version of a topic's schema, and that turn its enforcement on or off. */
import { getBOMEncoding } from '@exodus/bytes/encoding-browser.js';
import { escapeText, findSchemaProblem, isDescriptorSet, schemaFileMiBMax } from '@fleetmq/client/formats';
import type { SchemaCheck, SchemaSource, TopicDescription } from '@fleetmq/client/web';
import { useState } from 'preact/hooks';
import { plural } from '../format.ts';
import { useClient } from '../state/client.ts';
import { setParams } from '../state/route.ts';
import { type Closable, FormDialog, useCloseSignal } from '../ui/dialog.tsx';
import { Field, type FormValues, TextArea } from '../ui/form.tsx';
import { Notice } from '../ui/states.tsx';

/** The controller may first have to start the worker that compares schemas. */
const timeoutMs = 60_000;

/** The first submission checks the schema, and the second one stores what was checked. */
export function SetSchemaDialog({ topic, onClose }: Closable & { topic: TopicDescription['topic'] }) {
  const { schemas } = useClient().admin;
  const signal = useCloseSignal();
  const [file, setFile] = useState<File | undefined>(undefined);
  /** Counts the edits, so that a check never vouches for input that has changed since it began. */
  const [edits, setEdits] = useState(0);
  const [checked, setChecked] = useState<{ edits: number; source: SchemaSource; check: SchemaCheck } | undefined>(
    undefined,
  );
  const current = checked?.edits === edits ? checked : undefined;
  const force = current?.check.compatible === false;
  const submit = async (values: FormValues) => {
    if (current === undefined) {
      const source = file ? await readFile(file, values.text('message').trim()) : jsonSchemaOf(values.text('text'));
      setChecked({
        edits,
        source,
        check: await schemas.check(topic.name, source, { rejectSuperseded: true, signal, timeoutMs }),
      });
      return undefined;
    }
    const { version } = await schemas.set(topic.name, current.source, { force, timeoutMs });
    return `Version ${version} of the schema is in effect.`;
  };
  return (
    <FormDialog
      title="Set the schema"
      action={current === undefined ? 'Check' : force ? 'Set it anyway' : 'Set schema'}
      kind="wide"
      isDestructive={force}
      onSubmit={submit}
      onDone={() => setParams({ version: '' })}
      onInput={() => setEdits((count) => count + 1)}
      onClose={onClose}
    >
      <TextArea
        label="JSON Schema"
        name="text"
        rows={10}
        required
        disabled={file !== undefined}
        hint="Paste it, or choose a file."
      />
      <div class="fields">
        <Field
          label="File"
          type="file"
          hint="A JSON Schema, or for protobuf the output of buf build -o schema.binpb"
          onChange={(event) => setFile(event.currentTarget.files?.[0])}
        />
        {file && (
          <Field
            label="Protobuf message"
            name="message"
            class="mono"
            defaultValue={topic.schema?.definition?.message ?? ''}
            hint="Only for protobuf, such as shop.Order"
          />
        )}
      </div>
      {current && <CheckResult {...current.check} />}
    </FormDialog>
  );
}

async function readFile(file: File, message: string): Promise<SchemaSource> {
  if (file.size > schemaFileMiBMax * 2 ** 20) throw new Error(`The file exceeds ${schemaFileMiBMax} MiB.`);
  const bytes = new Uint8Array(await file.arrayBuffer());
  if (isDescriptorSet(bytes)) return { protobuf: bytes, message };
  const text = new TextDecoder(getBOMEncoding(bytes) ?? 'utf-8').decode(bytes);
  const source = jsonSchemaOf(text);
  if (text.includes('\ufffd')) throw new Error('The file has invalid characters. Save it as UTF-8.');
  return source;
}

function jsonSchemaOf(text: string): SchemaSource {
  const found = findSchemaProblem(text, 'choose schema.binpb as the file');
  if (found !== undefined) throw new Error(`${found.problem}\n${found.advice}`);
  return { jsonSchema: text };
}

function CheckResult({ compatible, unchanged, newestVersion, findings, warnings }: SchemaCheck) {
  const relation = unchanged ? 'the same as' : 'compatible with';
  const lines = findings.map(({ version, message }) => `\nVersion ${version}: ${escapeText(message)}`);
  return (
    <>
      {compatible ? (
        <Notice tone="good">
          The schema is {newestVersion === 0 ? 'valid' : `${relation} version ${newestVersion}`}.
        </Notice>
      ) : (
        <Notice tone="danger">
          {plural(findings.length, 'change')} may break producers or consumers.{lines.join('')}
        </Notice>
      )}
      {warnings.map((warning) => (
        <Notice key={warning} tone="warning">
          {warning}
        </Notice>
      ))}
    </>
  );
}

/** Turns enforcement off if it is on, and otherwise on. */
export function EnforceDialog({ topic, isEnforced, onClose }: Closable & { topic: string; isEnforced: boolean }) {
  const { topics } = useClient().admin;
  const action = isEnforced ? 'Stop enforcing' : 'Enforce';
  const toggle = async () => {
    await topics.configure(topic, { config: { 'schema.enforce': String(!isEnforced) } });
    return `Topic ${topic} ${isEnforced ? 'no longer enforces' : 'now enforces'} its schema.`;
  };
  return (
    <FormDialog title={`${action} the schema?`} action={action} onSubmit={toggle} onClose={onClose}>
      <p>
        {isEnforced
          ? 'The topic will accept any value.'
          : 'The topic will refuse values that do not match the newest version. Records that are already stored are not checked.'}
      </p>
    </FormDialog>
  );
}
