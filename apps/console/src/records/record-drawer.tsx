/** One record in full. Its contents are only ever rendered as text nodes. */
import { base64Encode, escapeLines, escapeText, recordToJson, toText } from '@fleetmq/client/formats';
import type { QueryRecord } from '@fleetmq/client/web';
import type { ComponentChildren } from 'preact';
import { useMemo, useState } from 'preact/hooks';
import { formatBytes, formatTime } from '../format.ts';
import { href } from '../state/route.ts';
import { useTopicSchema } from '../topics/topic-schema.tsx';
import { CopyButton } from '../ui/copy-button.tsx';
import { type Closable, Dialog, useDialog } from '../ui/dialog.tsx';
import { Button, Segments } from '../ui/form.tsx';
import { Facts } from '../ui/layout.tsx';
import { Notice } from '../ui/states.tsx';
import { hexDump, indentJson, isJson, preview, previewJson } from './content.ts';
import { sourceTopicOf } from './dead-letters.ts';
import { download } from './export.ts';
import { ResendDialog } from './produce-dialogs.tsx';
import { SendBackDialog } from './send-back-dialog.tsx';

/** Larger contents are truncated, because laying them out would freeze the page. */
const shownBytesMax = 128 * 1024;

interface DrawerProps extends Closable {
  readonly record: QueryRecord;
  /** The records above and below it in the list. */
  readonly previous: QueryRecord | undefined;
  readonly next: QueryRecord | undefined;
  readonly onSelect: (record: QueryRecord | undefined) => void;
}

export function RecordDrawer({ record, previous, next, onSelect, onClose }: DrawerProps) {
  const { topic, partition, offset, timestampMs, keyBytes, valueBytes, headers } = record;
  const [dialog, open] = useDialog();
  const decoded = useTopicSchema().decode(valueBytes);
  const source = sourceTopicOf(record);
  const id = `${partition} ${offset}`;
  const facts = {
    Partition: partition,
    Offset: <a href={href(['topics', topic], { partition, from: offset })}>{offset}</a>,
    Time: `${formatTime(timestampMs)} (${timestampMs})`,
    ...(keyBytes === undefined && { Key: <ShortContent bytes={undefined} absent="none" /> }),
    ...(valueBytes === undefined && { Value: <ShortContent bytes={undefined} absent="tombstone" /> }),
  };
  return (
    <Dialog title="Record" kind="drawer" onClose={onClose}>
      <div class="row spread">
        <div class="row">
          <Button icon="up" disabled={!previous} onClick={() => onSelect(previous)}>
            Previous
          </Button>
          <Button icon="down" disabled={!next} onClick={() => onSelect(next)}>
            Next
          </Button>
        </div>
        <span class="row muted">
          Whole record <CopyButton label="the record as JSON" text={() => recordToJson(record, decoded?.json)} />
        </span>
      </div>
      <Facts kind="list" facts={facts} />
      {keyBytes && <Content key={`key ${id}`} title="Key" bytes={keyBytes} />}
      {valueBytes && <Value key={`value ${id}`} bytes={valueBytes} />}
      <Headers headers={headers} />
      <div class="row">
        {source !== undefined && (
          <Button
            icon="back"
            needs={['WRITE', 'topic', source]}
            onClick={() => open((close) => <SendBackDialog record={record} onClose={close} />)}
          >
            Send back
          </Button>
        )}
        <Button
          needs={['WRITE', 'topic']}
          onClick={() => open((close) => <ResendDialog record={record} onClose={close} />)}
        >
          Resend
        </Button>
        {valueBytes && (
          <Button icon="download" onClick={() => download(`${topic}-${partition}-${offset}.bin`, [valueBytes.slice()])}>
            Download value
          </Button>
        )}
      </div>
      {dialog}
    </Dialog>
  );
}

export function ShortContent({ bytes, absent }: { bytes: Uint8Array | undefined; absent: string }) {
  if (bytes === undefined || bytes.length === 0) return <i class="muted">{bytes === undefined ? absent : 'empty'}</i>;
  return <>{preview(bytes)}</>;
}

/** Like ShortContent, but decoded if the topic has a protobuf schema or the value a registry's prefix. */
export function ShortValue({ bytes, absent }: { bytes: Uint8Array | undefined; absent: string }) {
  const json = useTopicSchema().decode(bytes)?.json;
  return json === undefined ? <ShortContent bytes={bytes} absent={absent} /> : previewJson(json);
}

function Value({ bytes }: { bytes: Uint8Array }) {
  const decoded = useTopicSchema().decode(bytes);
  return (
    <>
      {decoded?.failure !== undefined && (
        <Notice tone="warning">The schema cannot decode this record: {escapeText(decoded.failure)}</Notice>
      )}
      {decoded?.json !== undefined && decoded.hasUnknownFields && (
        <Notice tone="warning">The value also has fields that the schema does not define. Only Hex shows them.</Notice>
      )}
      <Content key={decoded?.json === undefined} title="Value" bytes={bytes} json={decoded?.json} />
    </>
  );
}

export function Headers({ headers }: Pick<QueryRecord, 'headers'>) {
  if (headers.length === 0) return null;
  return (
    <section class="stack tight">
      <div class="row spread">
        <h3>Headers</h3>
        <CopyButton
          label="the headers"
          text={() => headers.map(({ key, value }) => `${key}=${toText(value) ?? base64Encode(value)}`).join('\n')}
        />
      </div>
      <pre class="content">{headers.map(({ key, value }) => `${escapeText(key)}: ${preview(value)}`).join('\n')}</pre>
    </section>
  );
}

/** `json` is what the bytes decode to by a schema. */
export function Content({ title, bytes, json }: { title: string; bytes: Uint8Array; json?: string | undefined }) {
  const shown = bytes.subarray(0, shownBytesMax);
  const isPrefix = shown.length < bytes.length;
  const views = useMemo((): Record<string, ComponentChildren> => {
    if (json !== undefined) {
      const tree = json.length > shownBytesMax ? escapeText(json.slice(0, shownBytesMax)) : <Json text={json} />;
      return { JSON: tree, Hex: hexDump(shown) };
    }
    const text = toText(shown, { isPrefix });
    return {
      ...(text !== undefined && !isPrefix && isJson(text) && { JSON: <Json text={text} /> }),
      ...(text !== undefined && { Text: escapeLines(text) }),
      Hex: hexDump(shown),
    };
  }, [bytes, json]);
  const [view, setView] = useState(Object.keys(views)[0] as string);
  const decoded = view === 'JSON' ? json : undefined;
  const wholeText = useMemo(() => (json === undefined ? toText(bytes) : decoded), [bytes, json, decoded]);
  const isCut = decoded === undefined ? isPrefix : decoded.length > shownBytesMax;
  return (
    <section class="stack tight" aria-label={title}>
      <div class="row spread">
        <h3>
          {title} <span class="muted">· {formatBytes(bytes.length)}</span>
        </h3>
        <div class="row">
          <Segments names={Object.keys(views)} current={view} onChange={setView} />
          <CopyButton
            label={`the ${title.toLowerCase()}${wholeText === undefined ? ' as base64' : ''}`}
            text={() => wholeText ?? base64Encode(bytes)}
          />
        </div>
      </div>
      {/* biome-ignore lint/a11y/noNoninteractiveTabindex: a hex dump scrolls, so it must be reachable by keyboard. */}
      <pre class={view === 'Hex' ? 'content hex' : 'content'} tabIndex={0}>
        {views[view]}
      </pre>
      {isCut && <Notice>Only the first {formatBytes(shownBytesMax)} are shown.</Notice>}
    </section>
  );
}

function Json({ text }: { text: string }) {
  return (
    <>
      {indentJson(text).map((token, index) =>
        token.kind === 'punctuation' ? (
          token.text
        ) : (
          <span key={index} class={`json-${token.kind}`}>
            {escapeText(token.text)}
          </span>
        ),
      )}
    </>
  );
}
