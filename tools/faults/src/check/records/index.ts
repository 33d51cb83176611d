export {
  checkRecords,
  type RecordReport,
} from './check-records.ts';
export type * from './events.ts';

export { RecordRecorder } from './recorder.ts';
