/** Records who wrote an end user's record, and keeps it from posing as one that FleetMQ or a backend wrote. */
import type { RecordHeader } from '@fleetmq/record';
import { jobIfPendingHeader, jobMaxWaitHeader, scopedIdHeader, subjectHeader, toLatin1 } from '@fleetmq/shared';
import { atMessage, invalid, type Publication } from '../messages/publish.ts';

export interface Author {
  /** Empty if the token has only key grants. */
  readonly subject: string;
  /** Returns the form of an ID that is this author's alone. */
  readonly scope: (id: string) => string;
}

const utf8 = new TextEncoder();

/** A record without a key counts as the empty key, which no key grant covers. */
export function keysOf(records: readonly { readonly key: Uint8Array | undefined }[]): Set<string> {
  return new Set(records.map(({ key }) => (key === undefined ? '' : toLatin1(key))));
}

/** Throws INVALID_REQUEST for a reserved header. */
export function stampHeaders(headers: readonly RecordHeader[], { subject }: Author): RecordHeader[] {
  const reserved = headers.find(({ key }) => isReserved(key))?.key.slice(0, 80);
  if (reserved !== undefined)
    throw invalid(
      `the header ${JSON.stringify(reserved)} is reserved: an end user's cannot begin with fleetmq or dead-letter`,
    );
  return subject === '' ? [...headers] : [...headers, { key: subjectHeader, value: utf8.encode(subject) }];
}

/** Throws INVALID_REQUEST. */
export function stampPublication(publication: Publication, author: Author): Publication {
  const messages = publication.messages.map((message, index) =>
    atMessage(index, () => {
      const { jobId } = message;
      // A worker would take it for a schedule's job.
      if (/^\W*fleetmq-/.test(jobId)) throw invalid("an end user's job ID cannot begin with fleetmq-");
      // These options affect only the author's own IDs. A priority or more attempts would cost other users.
      const isOption = ({ key }: RecordHeader): boolean =>
        jobId !== '' && (key === jobIfPendingHeader || key === jobMaxWaitHeader);
      const others = message.headers.filter((each) => !isOption(each));
      const headers = stampHeaders(others, author).concat(message.headers.filter(isOption));
      if (jobId !== '') headers.push({ key: scopedIdHeader, value: utf8.encode(author.scope(jobId)) });
      return { ...message, headers };
    }),
  );
  const { idempotencyKey } = publication;
  return { ...publication, messages, idempotencyKey: idempotencyKey && author.scope(idempotencyKey) };
}

/** A backend's framework may ignore the case, the punctuation or the Unicode form of a name. */
function isReserved(name: string): boolean {
  return /^(fleetmq|deadletter)/i.test(name.normalize('NFKD').replace(/[^a-z]/gi, ''));
}
