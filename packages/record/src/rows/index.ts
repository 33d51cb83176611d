/** The rows of CSV and NDJSON, and the layout of a CSV file, which the client and the gateway must read alike. */
export { excerpt } from '@fleetmq/shared';
export { booleanOf, type DecimalMark, hasBareExponent, isInteger, isMissing, numberOf, shapeOf } from './csv-cells.ts';
export { findLayout, type Layout, showsLayout } from './csv-layout.ts';
export { cellsOf, columnNames, isBlank, scanRow } from './csv-syntax.ts';
export { type LoadRemedy, noQuoting, ReadFault, syntaxFault } from './fault.ts';
export { afterValue } from './json-scan.ts';
export { readNdjsonRow } from './ndjson.ts';
export { binaryFormatOf, headOf } from './signatures.ts';
export { isLineEnd, readLine } from './text.ts';
