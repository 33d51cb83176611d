/**
 * The modules that parts share with the rest of the client. esbuild writes a file for each combination of parts that
 * reaches a module, which would split a page's first download into twenty files that compress badly. Every part
 * therefore reaches all of them through this file. An omission only costs another file.
 */

import { timestampFromMs } from '@bufbuild/protobuf/wkt';
import { AuthCalls } from '../auth/calls.ts';
import { PasswordSource } from '../auth/token-sources.ts';
import { GroupCalls } from '../consumer/group/calls.ts';
import { RecordReader } from '../consumer/reader.ts';
import { headerText } from '../headers.ts';
import { LoadError } from '../load/load-error.ts';
import { NonRetriableError } from '../non-retriable-error.ts';
import { checkAppend } from '../producer/append.ts';
import { checkQueryOptions } from '../query/options.ts';
import { noProgress } from '../query/progress.ts';
import { ReconnectingStream } from '../query/reconnecting-stream.ts';
import { QueryRecord } from '../query/record.ts';
import { ResumePoint } from '../query/resume-point.ts';
import { toRow } from '../query/row.ts';
import { toShape } from '../query/shape.ts';
import { JobError } from '../queue/job.ts';
import { InvalidRecordError } from '../table/invalid-record.ts';

export const common: readonly unknown[] = [
  AuthCalls,
  PasswordSource,
  GroupCalls,
  NonRetriableError,
  RecordReader,
  headerText,
  LoadError,
  checkAppend,
  checkQueryOptions,
  ReconnectingStream,
  ResumePoint,
  toShape,
  JobError,
  InvalidRecordError,
  noProgress,
  QueryRecord,
  toRow,
  timestampFromMs,
];
