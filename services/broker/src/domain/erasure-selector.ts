/** Decides which records or jobs belong to the user whose data is being erased. An empty entry must never select everything. */
import type { RecordView } from '@fleetmq/record';
import { DomainError, type KeySelection, selectsKey, subjectHeader, toLatin1 } from '@fleetmq/shared';

/** Like the keys, the subjects are in the form of `toLatin1`. */
export interface ErasureSelector extends KeySelection {
  readonly subjects: ReadonlySet<string>;
}

export interface SelectorFields {
  readonly subjects: readonly string[];
  readonly keys: readonly Uint8Array[];
  readonly keyPrefixes: readonly Uint8Array[];
}

const entriesMax = 1_000;
const entryBytesMax = 1_024;
const utf8 = new TextEncoder();

/** Throws INVALID_REQUEST unless the fields are within the limits of ErasureSelector in common/types.proto. */
export function erasureSelectorOf(fields: SelectorFields | undefined): ErasureSelector {
  const { subjects = [], keys = [], keyPrefixes = [] } = fields ?? {};
  const count = subjects.length + keys.length + keyPrefixes.length;
  if (count < 1 || count > entriesMax)
    throw new DomainError(
      'INVALID_REQUEST',
      `erasing needs 1 to ${entriesMax} subjects, keys and prefixes, not ${count}`,
    );
  return {
    subjects: new Set(subjects.map((subject) => entryOf('subject', utf8.encode(subject)))),
    keys: new Set(keys.map((key) => entryOf('key', key))),
    prefixes: keyPrefixes.map((prefix) => entryOf('key prefix', prefix)),
  };
}

export function selectsByKey(selector: ErasureSelector, { key }: Pick<RecordView, 'key'>): boolean {
  const hasKeys = selector.keys.size > 0 || selector.prefixes.length > 0;
  return hasKeys && key !== undefined && selectsKey(selector, toLatin1(key));
}

export function selectsRecord(selector: ErasureSelector, record: Pick<RecordView, 'key' | 'headers'>): boolean {
  return selectsByKey(selector, record) || selector.subjects.has(subjectOf(record));
}

/** Returns the record's subject in the form of `toLatin1`, or an empty string. */
export function subjectOf({ headers }: Pick<RecordView, 'headers'>): string {
  const value = headers.findLast(({ key }) => key === subjectHeader)?.value;
  return value === undefined ? '' : toLatin1(value);
}

function entryOf(name: string, bytes: Uint8Array): string {
  if (bytes.length < 1 || bytes.length > entryBytesMax)
    throw new DomainError(
      'INVALID_REQUEST',
      `the ${name} to erase must have 1 to ${entryBytesMax} bytes, not ${bytes.length}`,
    );
  return toLatin1(bytes);
}
