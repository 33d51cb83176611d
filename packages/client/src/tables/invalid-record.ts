/** The error for a record that a table cannot apply. */
import { DomainError, excerpt, formatTopicPartition, recognizeAcrossCopies } from '@fleetmq/shared';
import { escapeBytes } from '../values/escape.ts';

/**
 * A record has no key, cannot be decoded, or has a key that is also in another partition. `code` is `INVALID_REQUEST`.
 */
export class InvalidRecordError extends DomainError {
  readonly topic: string;
  readonly partition: number;
  readonly offset: number;
  /** The record's encoded key, if it has one. */
  readonly keyBytes: Uint8Array | undefined;

  constructor(
    { topic, partition, offset, keyBytes }: Pick<InvalidRecordError, 'topic' | 'partition' | 'offset' | 'keyBytes'>,
    reason: string,
    cause?: unknown,
  ) {
    const shown = excerpt(escapeBytes(keyBytes?.subarray(0, 256) ?? new Uint8Array(0)));
    const key = keyBytes === undefined ? '' : `, with the key "${shown}",`;
    const text = `the record at offset ${offset} of ${formatTopicPartition(topic, partition)}${key} ${reason}`;
    super('INVALID_REQUEST', text, { cause });
    this.topic = topic;
    this.partition = partition;
    this.offset = offset;
    this.keyBytes = keyBytes && new Uint8Array(keyBytes);
  }
}
recognizeAcrossCopies(InvalidRecordError, 'InvalidRecordError');
