/** A page's producer, and the options that its messages and jobs share. */
import type { Message } from '@fleetmq/gen/fleetmq/v1/fleetmq';
import { boundsRules, type CallBounds, checkArgument, invalid, nameRule } from '../options/call-bounds.ts';
import { checkOptionsTersely, is, isPlainObject, type Rules, timerMsMax } from '../options/check-options.ts';
import type { HeaderInput } from '../producer/record.ts';
import { cancelled } from '../rpc/errors.ts';
import { ambientPorts } from '../rpc/ports.ts';
import { withDeadline } from '../rpc/retry.ts';
import { type Plain, plainSerde, type Serde } from '../values/serde.ts';
import type { Wire } from '../watch/link.ts';
import { toBase64 } from './json.ts';
import type { PageReceipt, Sender } from './sender.ts';

/** `timeoutMs` and `signal` end only your wait. The client keeps trying to write for up to 90 s. */
export interface PageSendOptions extends CallBounds {
  /** Messages with equal keys go to the same partition, in order. Default: no key. */
  readonly key?: string | null | undefined;
  /** The message's headers, in any of their forms. */
  readonly headers?: HeaderInput | undefined;
}

export const codecRule = is.objectWith('a codec, such as codec.json()', 'encode');
export const sendRules: Rules<PageSendOptions> = {
  ...boundsRules,
  key: is.string,
  headers: is.rule(
    'an object or a list of [name, value] pairs',
    (headers) => typeof headers === 'object' && (Symbol.iterator in Object(headers) || isPlainObject(Object(headers))),
  ),
};

/** Sends a page's messages. Create one with `page.producer()`. */
export class PageProducer<Value> {
  readonly #serde: Serde<Value>;
  readonly #sender: Sender;

  constructor(options: { readonly value?: Serde<Value> | undefined }, sender: Sender) {
    this.#serde =
      checkOptionsTersely('producer()', options, { value: codecRule }).value ??
      (plainSerde as Serde<unknown> as Serde<Value>);
    this.#sender = sender;
  }

  /**
   * Sends a message, or a tombstone for `null`, and resolves once it is stored. A page's messages to one topic stay in
   * order, and retries never duplicate them. A tombstone needs a key. Up to 16 MiB may be unconfirmed.
   *
   * @throws Any error with `outcomeUnknown` if the message may have been stored.
   */
  async send(topic: string, value: Value | null, options: PageSendOptions = {}): Promise<PageReceipt> {
    const checked = checkOptionsTersely('send()', options, sendRules, invalid);
    return await send(this.#sender, topic, value === null ? undefined : this.#serde.encode(value), checked);
  }
}

/** The gateway checks the names. */
export function headersOf(headers: HeaderInput = []): [string, Plain][] {
  const entries: unknown[] = Symbol.iterator in headers ? [...headers] : Object.entries(headers);
  return entries.map((entry) => (Array.isArray(entry) ? entry : [Object(entry).key, Object(entry).value])) as [
    string,
    Plain,
  ][];
}

export function send(
  sender: Sender,
  topic: string,
  value: Uint8Array | undefined,
  { key, headers, timeoutMs, signal }: PageSendOptions,
  job?: Wire<Message>,
): Promise<PageReceipt> {
  checkArgument('topic', topic, nameRule);
  if (signal?.aborted) throw cancelled(signal.reason);
  const message = {
    ...job,
    // In `key`, the empty string would mean no key.
    [key === '' ? 'rawKey' : 'key']: key,
    rawHeaders: headersOf(headers).map(([name, value]) => ({ name, value: toBase64(plainSerde.encode(value)) })),
    ...(value ? { data: toBase64(value) } : { tombstone: true }),
  };
  const bounds = { timeoutMs: timeoutMs && Math.min(timeoutMs, timerMsMax), signal };
  return withDeadline(sender.send(topic, message), 'the write', ambientPorts.timers, bounds);
}
