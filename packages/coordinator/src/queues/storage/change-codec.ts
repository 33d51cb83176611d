/**
 * Encodes a change record, which stores only the jobs of a page that have changed. It is an attachment with three
 * parts, each preceded by its length:
 *
 *     1  a page (record-codec.ts) that has only the new and the changed jobs
 *     2  the deleted jobs, each as one byte with its offset in the page
 *     3  in the same form, the changed jobs whose errors are unchanged, and are therefore left out of part 1
 *
 * A change applies if its version is higher than that of the stored page, and is otherwise obsolete. It names its page by
 * partition and number, and not by a slot or an offset of the state log, because a restore assigns new ones.
 */
import { assert, WireReader } from '@fleetmq/shared';
import {
  attachmentKind,
  attachmentWriter,
  decodePage,
  encodePage,
  openAttachment,
  type Page,
  pageOffsets,
  readPageName,
} from './record-codec.ts';

export interface Change {
  readonly page: Page;
  readonly deletedOffsets: readonly number[];
  readonly sameErrorOffsets: readonly number[];
}

/** Identifies the page that a record belongs to, and says whether the record is a change or the page itself. */
export interface PartName extends Required<Omit<Page, 'jobs'>> {
  readonly isChange: boolean;
}

export function encodeChange({ page, deletedOffsets, sameErrorOffsets }: Change): Uint8Array {
  const encoded = encodePage(page);
  const bytes = 16 + encoded.length + deletedOffsets.length + sameErrorOffsets.length;
  const writer = attachmentWriter(attachmentKind.change, bytes).varint(encoded.length).raw(encoded);
  for (const offsets of [deletedOffsets, sameErrorOffsets]) {
    writer.varint(offsets.length);
    for (const offset of offsets) writer.byte(offset % pageOffsets);
  }
  return writer.finish();
}

/** Throws INVALID_REQUEST for a malformed change. */
export function decodeChange(value: Uint8Array): Change {
  const opened = openAttachment(value);
  assert(opened?.kind === attachmentKind.change, 'a slot does not hold a change');
  const { reader } = opened;
  const page = decodePage(reader.view());
  const readOffsets = (): number[] => Array.from(reader.view(), (byte) => page.number * pageOffsets + byte);
  return { page, deletedOffsets: readOffsets(), sameErrorOffsets: readOffsets() };
}

/**
 * Returns the page that a stored value belongs to, or undefined if the value is neither a page nor a change. Throws
 * INVALID_REQUEST.
 */
export function partNameOf(value: Uint8Array): PartName | undefined {
  const opened = openAttachment(value);
  if (opened === undefined) return { ...readPageName(new WireReader(value)), isChange: false };
  return opened.kind === attachmentKind.change
    ? { ...readPageName(opened.reader.message()), isChange: true }
    : undefined;
}

/** Decodes a page, and applies these changes in order. Throws INVALID_REQUEST. */
export function foldPage(value: Uint8Array, changes: readonly Uint8Array[]): Page {
  const page = decodePage(value);
  if (changes.length === 0) return page;
  const jobs = new Map(page.jobs.map((job) => [job.offset, job]));
  for (const change of changes.map(decodeChange)) {
    assert(change.page.partition === page.partition && change.page.number === page.number, 'a change has another page');
    for (const offset of change.deletedOffsets) jobs.delete(offset);
    for (const job of change.page.jobs) {
      // The job's earlier record, which has the error, is missing only if a repair of the state log has discarded it.
      if (change.sameErrorOffsets.includes(job.offset)) job.error = jobs.get(job.offset)?.error ?? '';
      jobs.set(job.offset, job);
    }
  }
  return { ...page, jobs: [...jobs.values()].sort((left, right) => left.offset - right.offset) };
}
