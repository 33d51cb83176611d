/**
 * The promises that `send` returns. A record's receipt follows its batch, and the record itself if the batch is split
 * or moved.
 */
import { DomainError, isDomainError, type Offset, toOffset } from '@fleetmq/shared';
import { toClientError } from '../rpc/errors.ts';
import type { Halves, Placed } from './batch.ts';

/** Where a record was written. With `acks: 'none'` the record may still be lost. Kafka: `RecordMetadata`. */
export interface Receipt {
  readonly topic: string;
  readonly partition: number;
  readonly offset: Offset;
  /** The leader's append time, in milliseconds since 1970-01-01 UTC. */
  readonly timestampMs: number;
}

/** Called once, with the record's slot in a batch or the reason why it got none. */
export type TellPlaced = (placed: Placed | DomainError) => void;

/** `tell` may be called before or after `receipt`. Each is called once. */
export function awaitPlace(): { readonly tell: TellPlaced; readonly receipt: () => Promise<Receipt> } {
  let known: Promise<Receipt> | undefined;
  let settleLater: ((receipt: Promise<Receipt>) => void) | undefined;
  return {
    tell(placed) {
      const receipt = isDomainError(placed) ? Promise.reject(placed) : receiptOf(placed);
      if (settleLater === undefined) known = receipt;
      else settleLater(receipt);
    },
    receipt: () =>
      known ??
      new Promise((resolve) => {
        settleLater = resolve;
      }),
  };
}

export function receiptOf({ batch, index }: Placed): Promise<Receipt> {
  const { topic, partition } = batch;
  return batch.settled().then((settled) => {
    if ('first' in settled) return receiptOf(placeIn(settled, index));
    if ('places' in settled) {
      const place = settled.places[index] as Placed | DomainError;
      return isDomainError(place) ? Promise.reject(place) : receiptOf(place);
    }
    const { baseOffset, timestampMs } = settled;
    return { topic, partition, offset: toOffset(baseOffset + index), timestampMs };
  });
}

function placeIn({ first, second }: Halves, index: number): Placed {
  const { recordCount } = first;
  return index < recordCount ? { batch: first, index } : { batch: second, index: index - recordCount };
}

/** Like `Promise.all`, but a failure waits for the other records, and says which ones failed unless all did. */
export function allReceipts(receipts: readonly Promise<Receipt>[]): Promise<Receipt[]> {
  return Promise.all(receipts).catch(async () => {
    const failures = (await Promise.allSettled(receipts)).flatMap((result, index) =>
      result.status === 'rejected' ? [{ index, error: toClientError(result.reason) }] : [],
    );
    // An unknown outcome matters most to a caller who decides what to send again.
    const { error } = failures.find((each) => each.error.outcomeUnknown) ?? (failures[0] as (typeof failures)[0]);
    if (failures.length === receipts.length) throw error;
    const indexes = failures.slice(0, 10).map(({ index }) => index);
    const which = `at index ${indexes.join(', ')}${failures.length > indexes.length ? ', ...' : ''}`;
    const text = `${failures.length} of ${receipts.length} records failed (${which})`;
    const options = { retriable: error.retriable, outcomeUnknown: error.outcomeUnknown, cause: error };
    throw new DomainError(error.code, `${text}: ${error.message}`, options);
  });
}
