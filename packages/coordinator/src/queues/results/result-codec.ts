/**
 * Encodes a block of results as a sequence of varints and byte strings. Each result has its partition, offset, append time,
 * finishing time, kind and attempt. A duplicate then has its original's partition and offset. The job's ID and the result's bytes
 * follow, each preceded by its length.
 *
 * The kind may have the flag `hasKey`, and the key then follows in the same form. The same holds for `hasSubject` and the subject.
 */
import type { WireReader } from '@fleetmq/shared';
import { attachmentKind, attachmentWriter } from '../storage/record-codec.ts';
import type { JobPosition } from '../values.ts';

export const resultKinds = ['returned', 'unreported', 'cancelled', 'duplicate'] as const;
const hasKey = 4;
const hasSubject = 8;

export interface JobResult extends JobPosition {
  readonly addedMs: number;
  readonly finishedMs: number;
  /** The kind `unreported` means that the job has completed, but its worker sent no result. */
  readonly kind: (typeof resultKinds)[number];
  readonly attempt: number;
  /** Empty for a duplicate, and for a job without an ID. */
  readonly id: string;
  /** See `Job.keyText`. */
  readonly keyText?: string;
  /** See `Job.subject`. */
  readonly subject?: string;
  /** For a duplicate: the job whose ID it repeated. */
  readonly original: JobPosition | undefined;
  /** What the handler returned. For the kind `unreported`, this is the reason why there is no result, in UTF-8. */
  readonly bytes: Uint8Array;
}

/** About what a stored result needs in addition to its bytes. */
const resultBytes = 40;
const [encoder, decoder] = [new TextEncoder(), new TextDecoder('utf-8', { ignoreBOM: true })];

/** Estimates the size of a stored result. */
export function sizeOfResult({ id, bytes, keyText = '', subject = '' }: JobResult): number {
  return id.length + bytes.length + keyText.length + subject.length + resultBytes;
}

export function encodeResults(results: readonly JobResult[], size: number): Uint8Array {
  const writer = attachmentWriter(attachmentKind.results, size + resultBytes);
  for (const {
    partition,
    offset,
    addedMs,
    finishedMs,
    kind,
    attempt,
    original,
    id,
    bytes,
    keyText,
    subject,
  } of results) {
    writer
      .varint(partition)
      .varint(offset)
      .varint(addedMs)
      .varint(finishedMs)
      .varint(resultKinds.indexOf(kind) | (keyText ? hasKey : 0) | (subject === undefined ? 0 : hasSubject))
      .varint(attempt);
    if (original !== undefined) writer.varint(original.partition).varint(original.offset);
    const idBytes = id === '' ? undefined : encoder.encode(id);
    writer.varint(idBytes?.length ?? 0);
    if (idBytes !== undefined) writer.raw(idBytes);
    writer.varint(bytes.length).raw(bytes);
    const keyBytes = keyText && encoder.encode(keyText);
    if (keyBytes) writer.varint(keyBytes.length).raw(keyBytes);
    const subjectBytes = subject ? encoder.encode(subject) : undefined;
    if (subject !== undefined) writer.varint(subjectBytes?.length ?? 0);
    if (subjectBytes !== undefined) writer.raw(subjectBytes);
  }
  return writer.finish();
}

export function decodeResults(reader: WireReader): JobResult[] {
  const results: JobResult[] = [];
  while (!reader.done) {
    const [partition, offset, addedMs, finishedMs] = [
      reader.varint(),
      reader.varint(),
      reader.varint(),
      reader.varint(),
    ];
    const [word, attempt] = [reader.varint(), reader.varint()];
    const kind = resultKinds[word & ~(hasKey | hasSubject)] as JobResult['kind'];
    const original = kind === 'duplicate' ? { partition: reader.varint(), offset: reader.varint() } : undefined;
    results.push({
      partition,
      offset,
      addedMs,
      finishedMs,
      kind,
      attempt,
      original,
      id: decoder.decode(reader.view()),
      bytes: reader.view(),
      ...((word & hasKey) !== 0 && { keyText: decoder.decode(reader.view()) }),
      ...((word & hasSubject) !== 0 && { subject: decoder.decode(reader.view()) }),
    });
  }
  return results;
}
