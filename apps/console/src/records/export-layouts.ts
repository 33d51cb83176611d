/** The layouts of an exported file, which is built in memory. */
import { type CsvStyle, recordCells, recordColumns, recordToJson, toText } from '@fleetmq/client/formats';
import type { QueryRecord } from '@fleetmq/client/web';
import { fieldsOf } from './content.ts';
import { csvHeader, csvLine } from './export.ts';

export interface Line {
  readonly text: string;
  /** In a layout whose later records can add columns, how many this line has. */
  readonly columnCount?: number;
}

export interface Layout {
  /** `decoded` is the JSON of a value that is not stored as plain JSON. */
  lineOf(record: QueryRecord, decoded: string | undefined): Line;
  fileOf(lines: readonly Line[]): string;
}

const columnsMax = 1_000;

const join = (lines: readonly Line[]): string => lines.map(({ text }) => text).join('');

export const ndjsonLayout: Layout = {
  lineOf: (record, decoded) => ({ text: `${recordToJson(record, decoded)}\n` }),
  fileOf: join,
};

/** CSV with a record's position, time, key, value and headers. */
export function recordsLayout(style: CsvStyle): Layout {
  return {
    lineOf: (record, decoded) => ({ text: csvLine(recordCells(record, decoded), style) }),
    fileOf: (lines) => csvHeader(recordColumns, style) + join(lines),
  };
}

export function valueFieldsOf(
  { valueBytes }: QueryRecord,
  decoded: string | undefined,
): Map<string, string> | undefined {
  return fieldsOf(decoded ?? (valueBytes && toText(valueBytes)));
}

/** CSV with a column for each field of the values, which is the reverse of importing CSV. */
export function fieldsLayout(style: CsvStyle): Layout {
  const names = new Set<string>();
  const advice = 'Under Columns, choose the whole record.';
  const pad = ({ text, columnCount = 0 }: Line): string =>
    columnCount === names.size ? text : `${text.slice(0, -2)}${','.repeat(names.size - Math.max(1, columnCount))}\r\n`;
  return {
    lineOf(record, decoded) {
      const fields = valueFieldsOf(record, decoded);
      if (fields === undefined) {
        throw new Error(
          `The value at offset ${record.offset} of partition ${record.partition} is not a JSON object. ${advice}`,
        );
      }
      for (const name of fields.keys()) names.add(name);
      if (names.size > columnsMax) throw new Error(`The values have over ${columnsMax} different fields. ${advice}`);
      const cells = [...names].map((name) => fields.get(name) ?? 'null');
      return { text: csvLine(cells, style), columnCount: cells.length };
    },
    fileOf: (lines) => csvHeader([...names], style) + lines.map(pad).join(''),
  };
}
