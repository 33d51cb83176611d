/** The options with which a file is read, as the import dialog's fields hold them. */
import { getBOMEncoding } from '@exodus/bytes/encoding-browser.js';
import { binaryFormatOf, headOf, isExport } from '@fleetmq/client/formats';
import type { LoadRemedy, PreviewOptions } from '@fleetmq/client/web';
import { Checkbox, Field, Select } from '../ui/form.tsx';

/** The text of each field. An empty one leaves the choice to the loader. */
export type Choices = Partial<Record<'format' | LoadRemedy['option'], string>>;

const labels: Record<LoadRemedy['option'], string> = {
  encoding: 'Encoding',
  delimiter: 'Delimiter',
  headerLine: 'Header line',
  columns: 'Column names',
  quoting: 'Quotes',
  skipFooter: 'Footer rows to skip',
  padRows: 'Fill short rows with nulls',
  decimalMark: 'Decimal mark',
  pointColumns: 'Decimal point columns',
  nullValues: 'Null values',
  textColumns: 'Text columns',
};

const formats = [
  ['', 'Detected'],
  ['csv', 'CSV'],
  ['ndjson', 'NDJSON values'],
  ['records', 'Exported records'],
] as const;

const quotings = [
  ['', 'Detected'],
  ['true', 'Enclose cells'],
  ['false', 'Ordinary characters'],
] as const;

export async function readOptionsOf(file: File, choices: Choices): Promise<PreviewOptions> {
  const start = new Uint8Array(await file.slice(0, 1024).arrayBuffer());
  const binary = binaryFormatOf(headOf(start));
  if (binary !== undefined) throw new Error(`The file is ${binary.what}: ${binary.advice}.`);
  const marked = getBOMEncoding(start) ?? undefined;
  const encoding = choices.encoding?.trim() || (marked === 'utf-8' ? undefined : marked);
  const format = (choices.format as PreviewOptions['format'] | '' | undefined) || (await detectFormat(file, marked));
  if (format !== 'csv') return { format, encoding };
  const { delimiter, headerLine, columns, quoting, skipFooter, decimalMark, padRows, textColumns } = choices;
  const csv = {
    delimiter: delimiter?.replace('\\t', '\t') || undefined,
    headerLine: headerLine ? Number(headerLine) : undefined,
    columns: namesOf(columns),
    quoting: quoting ? quoting === 'true' : undefined,
    skipFooter: skipFooter ? Number(skipFooter) : undefined,
    decimalMark: (decimalMark || undefined) as '.' | ',' | undefined,
    padRows: padRows === 'true',
    pointColumns: namesOf(choices.pointColumns),
    nullValues: namesOf(choices.nullValues),
    textColumns: namesOf(textColumns),
  };
  return { format, encoding, csv };
}

async function detectFormat(file: File, encoding: string | undefined): Promise<PreviewOptions['format']> {
  if (/\.[ct]sv$/i.test(file.name)) return 'csv';
  let start = '';
  let isRecords: boolean | undefined;
  for (let size = 64 * 1024; isRecords === undefined; size *= 4) {
    start = new TextDecoder(encoding).decode(await file.slice(0, size).arrayBuffer());
    isRecords = isExport(start, size >= file.size);
  }
  if (isRecords) return 'records';
  const isIndented = /^\s*([[{]|\[.*,)\s*\n/.test(start);
  if (!isIndented && (/\.(ndjson|jsonl)$/i.test(file.name) || /^\s*\{/.test(start))) return 'ndjson';
  if (!isIndented && !/^\s*\[/.test(start)) return 'csv';
  throw new Error(
    'For a JSON array or indented JSON, use fleetmq load --format json. If each line is a value, choose NDJSON values.',
  );
}

/** Names are separated by commas. One that contains a comma is in double quotes. */
function namesOf(text = ''): string[] | undefined {
  const names = [...text.matchAll(/\s*"((?:[^"]|"")*)"\s*(?=,|$)|[^,]+/g)];
  return names.length === 0 ? undefined : names.map(([plain, quoted]) => quoted?.replaceAll('""', '"') ?? plain.trim());
}

/** Returns the changes that apply a remedy, and the text of the button that does so. */
export function applying({ option, value, and }: Omit<LoadRemedy, 'when'>): { title: string; changes: Choices } {
  const quote = (name: string): string => (/[",]|^\s|\s$/.test(name) ? `"${name.replaceAll('"', '""')}"` : name);
  const text = typeof value === 'object' ? value.map(quote).join(', ') : String(value).replace('\t', '\\t');
  const shown = option === 'quoting' ? quotings.find(([name]) => name === text)?.[1] : text;
  const title = option === 'padRows' ? labels.padRows : `${labels[option]}: ${shown === ' ' ? 'a space' : shown}`;
  const other = and && applying(and);
  return { title: other ? `${other.title}, ${title}` : title, changes: { ...other?.changes, [option]: text } };
}

interface FieldsProps {
  readonly choices: Choices;
  readonly format: PreviewOptions['format'] | undefined;
  readonly onChange: (changes: Choices) => void;
}

export function ImportFields({ choices, format, onChange }: FieldsProps) {
  const field = (name: LoadRemedy['option']) => ({
    label: labels[name],
    value: choices[name] ?? '',
    onInput: (event: Event) => onChange({ [name]: (event.target as HTMLInputElement).value }),
  });
  const select = (name: keyof Choices) => ({
    selected: choices[name] ?? '',
    onChange: (value: string) => onChange({ [name]: value }),
  });
  return (
    <>
      <div class="fields">
        <Select label="Format" options={formats} {...select('format')} />
        <Field {...field('encoding')} placeholder="UTF-8" />
        {format !== 'records' && <Field label="Key expression" name="key" class="mono" placeholder="value.id" />}
      </div>
      {format === 'csv' && (
        <>
          <div class="fields">
            <Field {...field('delimiter')} placeholder="Detected" title="One character, or \t for a tab" />
            <Field {...field('headerLine')} type="number" min={1} placeholder="Detected" />
            <Field {...field('skipFooter')} type="number" min={0} placeholder="0" />
            <Select label={labels.quoting} options={quotings} {...select('quoting')} />
            <Select label={labels.decimalMark} options={[['', 'Detected'], '.', ',']} {...select('decimalMark')} />
          </div>
          <div class="fields">
            <Field {...field('columns')} placeholder="For a file without a header: date, amount" />
            <Field {...field('textColumns')} placeholder="Never read as numbers: zip, phone" />
          </div>
          <div class="fields">
            <Field {...field('nullValues')} placeholder="Stored as null: .., -999" />
            <Field {...field('pointColumns')} placeholder="In a file with decimal commas: lat, lon" />
          </div>
          <Checkbox
            label={labels.padRows}
            checked={choices.padRows === 'true'}
            onChange={() => onChange({ padRows: choices.padRows === 'true' ? '' : 'true' })}
          />
        </>
      )}
    </>
  );
}
