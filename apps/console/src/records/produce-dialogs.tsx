/** The dialogs that write one record: a new one, or an exact copy of a stored one. */
import type { Client, ProducerRecord, QueryRecord } from '@fleetmq/client/web';
import { useState } from 'preact/hooks';
import { useClient } from '../state/client.ts';
import { useTopicSchema } from '../topics/topic-schema.tsx';
import type { TopicShape } from '../topics/topic-stats.ts';
import { type Closable, FormDialog } from '../ui/dialog.tsx';
import { Checkbox, Field, type FormValues, TextArea } from '../ui/form.tsx';
import { isJson } from './content.ts';
import { refreshRecords } from './search.ts';

async function send(client: Client, { topic, value, ...options }: ProducerRecord): Promise<string> {
  const producer = client.producer({ deliveryTimeoutMs: 30_000 });
  // `send` reports any failure that `close` could.
  const receipt = await producer.send(topic, value, options).finally(() => producer.close().catch(() => undefined));
  return `Stored in ${topic} at offset ${receipt.offset} of partition ${receipt.partition}.`;
}

export function ProduceDialog({ topic: { name, partitionCount }, onClose }: Closable & { topic: TopicShape }) {
  const client = useClient();
  const { schema, codec } = useTopicSchema();
  const [value, setValue] = useState('');
  const [isTombstone, setIsTombstone] = useState(false);
  const produce = async (values: FormValues) =>
    await send(client, {
      topic: name,
      value: isTombstone ? null : (codec?.encode(value) ?? value),
      key: values.text('key') || undefined,
      partition: values.number('partition'),
      headers: values.pairs('headers'),
    });
  const isBrokenJson = /^\s*[[{]/.test(value) && !isJson(value);
  return (
    <FormDialog title="Produce a record" action="Send" onSubmit={produce} onDone={refreshRecords} onClose={onClose}>
      <TextArea
        label="Value"
        rows={7}
        disabled={isTombstone}
        hint={
          codec
            ? `JSON, which is encoded as ${schema?.message}`
            : isBrokenJson && 'This is not valid JSON. It is sent as it is.'
        }
        onInput={(event) => setValue(event.currentTarget.value)}
      />
      <div class="fields">
        <Field label="Key" name="key" class="mono" placeholder="None" required={isTombstone} />
        <Field
          label="Partition"
          name="partition"
          type="number"
          min={0}
          max={partitionCount - 1}
          placeholder="Automatic"
        />
      </div>
      <TextArea label="Headers" name="headers" hint="One name=value on each line" />
      <Checkbox
        label="Send a tombstone instead of a value"
        checked={isTombstone}
        onChange={() => setIsTombstone(!isTombstone)}
      />
    </FormDialog>
  );
}

export function ResendDialog({ record, onClose }: Closable & { record: QueryRecord }) {
  const client = useClient();
  const resend = (values: FormValues) => {
    const topic = values.text('topic');
    const partition = topic === record.topic ? record.partition : undefined;
    return send(client, {
      topic,
      partition,
      key: record.keyBytes,
      value: record.valueBytes ?? null,
      headers: record.headers,
    });
  };
  const showCopy = (values: FormValues): void => {
    if (values.text('topic') === record.topic) refreshRecords();
  };
  return (
    <FormDialog title="Resend this record" action="Send" onSubmit={resend} onDone={showCopy} onClose={onClose}>
      <p>The copy has the same key, value and headers, and a new timestamp. Consumers process it as a new record.</p>
      <Field label="To topic" name="topic" defaultValue={record.topic} required />
    </FormDialog>
  );
}
