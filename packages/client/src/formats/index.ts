/** The text formats and views that the command line and the web console share. */
export { base64Encode } from '@bufbuild/protobuf/wire';
export { binaryFormatOf, headOf } from '@fleetmq/record/rows';
export { formatPartitionRanges, parseDuration, parsePartitionRange } from '@fleetmq/shared';
export { type DecodedValue, decodePrefixedJson, type ValueCodec, valueCodecOf } from '../admin/value-codec.ts';
export { isInteractive } from '../options/defaults.ts';
export { escapeBytes, escapeJson, escapeLines, escapeText, toText } from '../values/escape.ts';
export {
  bytesToJson,
  checkDecoded,
  fromBase64,
  isExport,
  readExportedRecord,
  recordToJson,
} from '../values/record-json.ts';
export { backupHealthOf, describeTopicBackup } from './backup.ts';
export { type CsvStyle, csvField, recordCells, recordColumns } from './csv.ts';
export { type CurrentValues, readCurrentValues } from './current-values.ts';
export { type GroupReset, type PartitionReset, resetGroup } from './group-reset.ts';
export { describeReading } from './load-report.ts';
export { countOf, formatBytes, formatDuration } from './quantities.ts';
export {
  type AnyJob,
  describeChanged,
  describeDuplicates,
  describeShortenedTimes,
  formatJob,
  formatRateLimit,
  formatTiming,
  isFinished,
  queueStateOf,
  undecoded,
} from './queue.ts';
export { DecodeTally, findSchema, RecordDecoder } from './record-decoder.ts';
export { findSchemaProblem, isDescriptorSet, schemaFileMiBMax } from './schema-file.ts';
export {
  enforcementWarnings,
  type FieldOutline,
  jsonSchemaText,
  type MessageOutline,
  outlineMessages,
} from './schema-outline.ts';
export { describeTieringProblems } from './tiering.ts';
