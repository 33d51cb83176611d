/** A topic's schema: its versions, and the fields of the one that the URL selects. */
import {
  enforcementWarnings,
  escapeLines,
  type FieldOutline,
  jsonSchemaText,
  outlineMessages,
} from '@fleetmq/client/formats';
import type { SchemaSummary, TopicDescription, TopicSchema } from '@fleetmq/client/web';
import type { ComponentChildren } from 'preact';
import { useMemo } from 'preact/hooks';
import { formatTime } from '../format.ts';
import { useResource } from '../state/resource.ts';
import { href, useParam } from '../state/route.ts';
import { useDialog } from '../ui/dialog.tsx';
import { Button } from '../ui/form.tsx';
import { Badge, Card } from '../ui/layout.tsx';
import { Empty, Loaded, Notice, Snippet } from '../ui/states.tsx';
import { type Column, Table } from '../ui/table.tsx';
import { EnforceDialog, SetSchemaDialog } from './schema-dialogs.tsx';
import { useSchemaVersion } from './topic-schema.tsx';

const versionColumns: Column<SchemaSummary>[] = [
  {
    title: 'Version',
    width: 6,
    cell: ({ topic, version }) => <a href={href(['topics', topic, 'schema'], { version })}>{version}</a>,
  },
  {
    title: 'Type',
    cell: ({ message, forced }) => (
      <>
        {message ? `Protobuf ${message}` : 'JSON Schema'} {forced && <Badge tone="warning">Forced</Badge>}
      </>
    ),
  },
  { title: 'Added', width: 13, isMinor: true, cell: ({ createdAtMs }) => formatTime(createdAtMs) },
];

const fieldColumns: Column<FieldOutline>[] = [
  { title: 'Number', width: 6, isMinor: true, cell: ({ number }) => number },
  { title: 'Field', kind: 'mono', cell: ({ name }) => name },
  { title: 'Type', kind: 'mono', cell: ({ type }) => type },
  {
    title: 'Notes',
    isMinor: true,
    cell: ({ note }) => (
      <span class="muted" title={note}>
        {note}
      </span>
    ),
  },
];

export function SchemaTab({ description }: { description: TopicDescription }) {
  const { topic, config } = description;
  const [dialog, open] = useDialog();
  const isEnforced = config.some(({ name, value }) => name === 'schema.enforce' && value === 'true');
  const needs = ['ALTER', 'topic', topic.name] as const;
  const setSchema = () => open((onClose) => <SetSchemaDialog topic={topic} onClose={onClose} />);
  const enforce = () =>
    open((onClose) => <EnforceDialog topic={topic.name} isEnforced={isEnforced} onClose={onClose} />);
  return (
    <>
      {topic.schema === undefined ? (
        <Card>
          <Empty title="This topic has no schema">
            <p>A JSON Schema or a protobuf message describes its values, and can be enforced.</p>
            <Button kind="primary" icon="plus" needs={needs} onClick={setSchema}>
              Add a schema
            </Button>
          </Empty>
        </Card>
      ) : (
        <Versions description={description} newest={topic.schema.version}>
          {isEnforced ? (
            <Badge tone="good">Version {topic.schema.version} is enforced</Badge>
          ) : (
            <Badge>Not enforced</Badge>
          )}
          <Button needs={needs} onClick={enforce}>
            {isEnforced ? 'Stop enforcing' : 'Enforce'}
          </Button>
          <Button icon="plus" needs={needs} onClick={setSchema}>
            Add a version
          </Button>
        </Versions>
      )}
      {dialog}
    </>
  );
}

interface VersionsProps {
  readonly description: TopicDescription;
  readonly newest: number;
  /** Shown beside the title of the list. */
  readonly children: ComponentChildren;
}

function Versions({ description: { topic, config }, newest, children }: VersionsProps) {
  const versions = useResource(topic.topicId, ({ admin }, signal) => admin.schemas.versions(topic.name, { signal }));
  const selected = useSchemaVersion(topic, Number(useParam('version')) || newest);
  const isBackward = config.some(({ name, value }) => name === 'schema.compatibility' && value === 'backward');
  const warnings = useMemo(() => (selected.value ? enforcementWarnings(selected.value) : []), [selected.value]);
  return (
    <div class="stack">
      <Card title="Versions" aside={children}>
        <Loaded resource={versions}>
          {(rows) => (
            <Table
              label="Versions"
              columns={versionColumns}
              rows={rows.toReversed()}
              keyOf={({ version }) => version}
            />
          )}
        </Loaded>
      </Card>
      {selected.value?.format === 'json-schema' && (
        <p class="muted">
          {isBackward
            ? 'Backward compatibility: a new version may accept more, so upgrade consumers first.'
            : 'Full compatibility: a new version may only add optional properties.'}{' '}
          To change this, edit schema.compatibility in Settings.
        </p>
      )}
      {selected.value && selected.value.version < newest && (
        <Notice>
          Version {newest} is in effect. To go back to version {selected.value.version}, add it again.
        </Notice>
      )}
      {warnings.map((warning) => (
        <Notice key={warning} tone="warning">
          {warning}
        </Notice>
      ))}
      <Loaded resource={selected}>{(schema) => schema && <Definition schema={schema} />}</Loaded>
    </div>
  );
}

function Definition({ schema }: { schema: TopicSchema }) {
  const aside = `Version ${schema.version}`;
  const messages = useMemo(() => (schema.format === 'protobuf' ? outlineMessages(schema) : undefined), [schema]);
  if (messages === undefined) {
    return (
      <Card title="JSON Schema" aside={aside}>
        <Snippet label="the schema" text={escapeLines(jsonSchemaText(schema))} />
      </Card>
    );
  }
  return (
    <>
      {messages.map(({ name, fields }) => (
        <Card key={name} title={name} aside={aside}>
          <Table
            label={`Fields of ${name}`}
            columns={fieldColumns}
            rows={fields}
            keyOf={({ number }) => number}
            empty={<Empty title="This message has no fields" />}
          />
        </Card>
      ))}
    </>
  );
}
