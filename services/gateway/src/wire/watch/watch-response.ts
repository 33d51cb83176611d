/**
 * A WatchResponse with one update. Feeds that have the same update get the same response, so a broadcast is encoded once for each
 * format. Others still share the encodings of its messages.
 */
import { fromBinary, toJsonString } from '@bufbuild/protobuf';
import { ChunksField, FeedUpdateField, WatchResponseField } from '@fleetmq/gen/fields';
import { FeedUpdateSchema } from '@fleetmq/gen/fleetmq/v1/fleetmq';
import { assert, SharedResponse, WireWriter } from '@fleetmq/shared';
import { fieldHeader } from '../entries.ts';
import { isText } from '../messages/message-run.ts';
import { bytesJson, textJson } from './message-json.ts';
import { joinJson, type PlacedMessage, sizeOfAll } from './placed-message.ts';

export interface Update {
  readonly cursor: string;
  readonly messages?: readonly PlacedMessage[];
  /** Sends only the messages' values, as `chunks`. */
  readonly isCompact?: boolean;
  readonly lag?: number;
  /** From `encodeDetails`. The watchers of a room share these bytes. */
  readonly details?: Uint8Array | undefined;
  /** Whether a long poll should return it soon. */
  readonly isNews: boolean;
  /** Whether the details have a job's outcome. */
  readonly hasOutcome?: boolean;
}

const lagMax = 2 ** 32 - 1;
const none: readonly PlacedMessage[] = [];
const jsonOptions = { alwaysEmitImplicit: true };
/** The JSON of an update without details, from the end of `messages` on, before and after its lag. */
const plainJson = [
  ',"erasures":[],"older":"","lag":',
  ',"deniedKeys":[],"reset":false,"members":[],"left":[],"warnings":[]',
];
/** The latest response that has only these details. */
const byDetails = new WeakMap<Uint8Array, WatchResponse>();

export function responseTo(feed: number, update: Update, asText: boolean): WatchResponse {
  const { details } = update;
  const first = update.messages?.[0];
  const known = first === undefined ? details && byDetails.get(details) : first.response;
  if (known instanceof WatchResponse && known.equals(feed, update, asText)) return known;
  const response = new WatchResponse(feed, update, asText);
  if (first !== undefined) first.response = response;
  else if (details !== undefined) byDetails.set(details, response);
  return response;
}

export class WatchResponse extends SharedResponse {
  readonly update: Update;
  readonly size: number;
  readonly #feed: number;
  readonly #asText: boolean;
  #pieces: readonly Uint8Array[] | undefined;

  constructor(feed: number, update: Update, asText: boolean) {
    super();
    const { cursor, messages = none, details } = update;
    this.update = update;
    this.size = cursor.length + sizeOfAll(messages) + (details?.length ?? 0);
    this.#feed = feed;
    this.#asText = asText;
  }

  get sources(): readonly Uint8Array[] {
    const { messages = none, details } = this.update;
    return [...messages.map(({ record }) => record.bytes), ...(details === undefined ? [] : [details])];
  }

  get pieces(): readonly Uint8Array[] {
    this.#pieces ??= this.#encode();
    return this.#pieces;
  }

  json(): Uint8Array[] {
    return this.jsonWithin('{"updates":[', ']}');
  }

  /** Returns the JSON of its update between two texts. */
  jsonWithin(before: string, after: string): Uint8Array[] {
    const { cursor, messages = none, isCompact } = this.update;
    if (isCompact && messages.length > 0) return [Buffer.from(before + this.#compactJson() + after)];
    const head = `${before}{"feed":${this.#feed},"cursor":${JSON.stringify(cursor)},"messages":[`;
    const items = messages.map((message) => message.json(this.#asText));
    return joinJson(head, items, `]${this.#detailsJson()}}${after}`);
  }

  equals(feed: number, other: Update, asText: boolean): boolean {
    const { cursor, messages = none, isCompact, lag, details } = this.update;
    const others = other.messages ?? none;
    if (feed !== this.#feed || asText !== this.#asText || isCompact !== other.isCompact) return false;
    if (cursor !== other.cursor || lag !== other.lag || details !== other.details) return false;
    return messages.length === others.length && messages.every((message, index) => message === others[index]);
  }

  #encode(): Uint8Array[] {
    const { cursor, messages = none, isCompact, lag = 0, details } = this.update;
    const writer = WireWriter.transient(cursor.length + 16);
    writer.varintField(FeedUpdateField.feed, this.#feed);
    writer.textField(FeedUpdateField.cursor, cursor);
    writer.varintField(FeedUpdateField.lag, Math.min(lag, lagMax));
    const fields = [writer.finish()];
    if (details !== undefined && details.length > 0) fields.push(details);
    if (isCompact && messages.length > 0) fields.push(this.#encodeChunks());
    else addMessages(fields, FeedUpdateField.messages, messages, this.#asText);
    const length = fields.reduce((sum, piece) => sum + piece.length, 0);
    return [fieldHeader(WatchResponseField.updates, length), ...fields];
  }

  #encodeChunks(): Uint8Array {
    const values = this.#chunks();
    const areTexts = this.#asText && values.every(isText);
    const writer = WireWriter.transient(sizeOfAll(this.update.messages ?? none));
    const start = writer.beginMessage(FeedUpdateField.chunks);
    for (const value of values) writer.bytesField(areTexts ? ChunksField.texts : ChunksField.data, value);
    return writer.endMessage(start).finish();
  }

  /** It leaves out the fields that have their default, which would take more bytes than the chunks. */
  #compactJson(): string {
    const { cursor, details } = this.update;
    const values = this.#chunks();
    const texts = this.#asText ? values.map(textJson) : [undefined];
    const feed = this.#feed === 0 ? '' : `"feed":${this.#feed},`;
    const chunks = texts.includes(undefined) ? `"data":[${values.map(bytesJson).join()}]` : `"texts":[${texts.join()}]`;
    const rest = details === undefined ? '' : this.#detailsJson();
    return `{${feed}"cursor":${JSON.stringify(cursor)},"chunks":{${chunks}}${rest}}`;
  }

  #chunks(): Uint8Array[] {
    return (this.update.messages ?? none).map(({ record }) => record.value as Uint8Array);
  }

  /** Returns the members that follow `messages`, each with a comma before it. */
  #detailsJson(): string {
    const { details } = this.update;
    const lag = Math.min(this.update.lag ?? 0, lagMax);
    if (details === undefined) return `${plainJson[0]}${lag}${plainJson[1]}`;
    const json = toJsonString(FeedUpdateSchema, { ...fromBinary(FeedUpdateSchema, details), lag }, jsonOptions);
    const start = '{"feed":0,"cursor":"","messages":[]';
    assert(json.startsWith(start), 'the details of an update have no feed, cursor or messages');
    return json.slice(start.length, -1);
  }
}

export function addMessages(
  pieces: Uint8Array[],
  field: number,
  messages: readonly PlacedMessage[],
  asText: boolean,
): void {
  for (const message of messages) {
    const binary = message.binary(asText);
    pieces.push(fieldHeader(field, binary.length), binary);
  }
}
