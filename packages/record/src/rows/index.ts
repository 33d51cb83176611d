/** The syntax of CSV and NDJSON rows, which the client and the gateway must read alike. */
export { excerpt } from '@fleetmq/shared';
export { cellsOf, columnNames, isBlank, scanRow } from './csv-syntax.ts';
export { afterValue } from './json-scan.ts';
export { readNdjsonRow } from './ndjson.ts';
export { RowSyntaxError } from './row.ts';
export { binaryFormatOf, headOf } from './signatures.ts';
export { decodeText, isLineEnd, readLine } from './text.ts';
