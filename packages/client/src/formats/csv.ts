/** Writes CSV. Cells are given as JSON text, so no number is rounded on its way to the file. */
import { type ExportedRecord, recordToObject } from '../values/record-json.ts';

export interface CsvStyle {
  /**
   * Puts an apostrophe before text that a spreadsheet would run as a formula
   * (https://owasp.org/www-community/attacks/CSV_Injection). Default true.
   */
  readonly formulaGuard?: boolean | undefined;
}

export const recordColumns = ['topic', 'partition', 'offset', 'timestamp', 'key', 'value', 'headers'] as const;

/** The JSON text of each of the `recordColumns`. `decoded` takes the place of the value's bytes. */
export function recordCells(record: ExportedRecord, decoded?: string): string[] {
  const fields = { ...recordToObject(record), timestamp: new Date(record.timestampMs) };
  return recordColumns.map((name) => (name === 'value' && decoded) || JSON.stringify(fields[name] ?? null));
}

/**
 * RFC 4180 quoting. Null is an empty field, and an empty string is `""`. Semicolons and tabs are quoted too, because
 * some spreadsheets split at them.
 */
export function csvField(json: string, { formulaGuard = true }: CsvStyle = {}): string {
  if (json === 'null') return '';
  const plain: string = json.startsWith('"') ? JSON.parse(json) : json;
  const text = formulaGuard && isFormula(plain) ? `'${plain}` : plain;
  return /[",;\t\r\n]|^\s|\s$|^$/.test(text) ? `"${text.replaceAll('"', '""')}"` : text;
}

/** A negative number cannot be a formula, so it stays a number. */
function isFormula(text: string): boolean {
  return /^[\t\r\n]|^\s*[=+\-@＝＋－＠]/.test(text) && !/^-\d+(\.\d+)?(e[+-]?\d+)?$/i.test(text);
}
