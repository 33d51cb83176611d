/** What the forms of queues, jobs and schedules share. */
import { useState } from 'preact/hooks';
import { isJson } from '../records/content.ts';
import { Field, type FormValues, TextArea } from '../ui/form.tsx';

export function ContentFields() {
  const [value, setValue] = useState('');
  const isBrokenJson = /^\s*[[{]/.test(value) && !isJson(value);
  return (
    <>
      <TextArea
        label="Value"
        name="value"
        rows={4}
        hint={isBrokenJson && 'This is not valid JSON. It is sent as it is.'}
        onInput={(event) => setValue(event.currentTarget.value)}
      />
      <Field label="Key" name="key" class="mono" placeholder="None" hint="Jobs with the same key run one at a time" />
      <TextArea label="Headers" name="headers" hint="One name=value on each line" />
    </>
  );
}

export function contentsIn(values: FormValues) {
  return { value: values.text('value'), key: values.text('key') || undefined, headers: values.pairs('headers') };
}
