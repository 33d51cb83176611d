/** Saves files. The command line writes the same fields and cells. */
import { type CsvStyle, csvField } from '@fleetmq/client/formats';

/** Takes cells of JSON text. */
export function csvLine(cells: readonly string[], style: CsvStyle): string {
  return `${cells.map((cell) => csvField(cell, style)).join(',')}\r\n`;
}

/** The byte order mark makes spreadsheets read the file as UTF-8. */
export function csvHeader(names: readonly string[], style: CsvStyle): string {
  return `\ufeff${csvLine(
    names.map((name) => JSON.stringify(name)),
    style,
  )}`;
}

export function download(name: string, parts: BlobPart[]): void {
  const link = document.createElement('a');
  link.href = URL.createObjectURL(new Blob(parts, { type: 'application/octet-stream' }));
  link.download = name;
  link.click();
  setTimeout(() => URL.revokeObjectURL(link.href), 60_000);
}
