/**
 * Decodes records by the newest schemas of their topics, and counts those that it cannot show in full. A reader that
 * runs for long picks up new versions: soon after a record that does not fit, and otherwise from time to time.
 */
import { avroHint } from '@fleetmq/schema';
import { isDomainError } from '@fleetmq/shared';
import type { Admin } from '../admin/admin.ts';
import type { TopicSchema } from '../admin/schemas.ts';
import { type DecodedValue, decodePrefixedJson, type ValueCodec, valueCodecOf } from '../admin/value-codec.ts';
import type { ExportedRecord } from '../values/record-json.ts';
import { countOf } from './quantities.ts';

type SchemaReader = Pick<Admin, 'topics' | 'schemas'>;
type Decodable = Pick<ExportedRecord, 'topic' | 'partition' | 'offset' | 'valueBytes'>;

/** The shortest time between two refreshes of one topic's schema. */
const refreshMs = { afterMisfit: 2_000, otherwise: 30_000 };
const refreshTimeoutMs = 2_000;

/** Returns the newest version, or undefined if there is none. */
export async function findSchema(
  admin: SchemaReader,
  topic: string,
  bounds: { readonly timeoutMs?: number } = {},
): Promise<TopicSchema | undefined> {
  const topics = await admin.topics.list({ ...bounds, prefix: topic });
  const hasSchema = topics.some(({ name, schema }) => name === topic && schema !== undefined);
  return hasSchema ? await admin.schemas.get(topic, bounds) : undefined;
}

/** Counts the records that are not shown in full. */
export class DecodeTally {
  readonly #failed = { count: 0, first: '' };
  readonly #partial = { count: 0, first: '' };
  #maybeAvro: string | undefined;

  add({ topic, partition, offset, valueBytes }: Decodable, decoded: DecodedValue | undefined): void {
    const hint = decoded?.json === undefined && valueBytes !== undefined ? avroHint(valueBytes) : undefined;
    if (hint !== undefined)
      this.#maybeAvro ??= `the value at offset ${offset} of ${topic}-${partition} is not decoded: ${hint}`;
    if (!isMisfit(decoded)) return;
    const tally = decoded?.failure === undefined ? this.#partial : this.#failed;
    if (tally.count++ > 0) return;
    tally.first = `offset ${offset} of ${topic}-${partition}${decoded?.failure ? `: ${decoded.failure}` : ''}`;
  }

  notices(): string[] {
    const [failed, partial] = [this.#failed, this.#partial];
    return [
      failed.count > 0 &&
        `showing bytes for ${countOf(failed.count, 'record')} that the schema cannot decode; the first is ${failed.first}`,
      partial.count > 0 &&
        `the JSON of ${countOf(partial.count, 'record')} leaves out fields that the schema does not define; the first is ${partial.first}`,
      this.#maybeAvro,
    ].filter((notice) => typeof notice === 'string');
  }
}

interface TopicState {
  codec: ValueCodec | undefined;
  refreshedAtMs: number;
}

export class RecordDecoder {
  readonly tally: DecodeTally = new DecodeTally();
  readonly #admin: SchemaReader;
  readonly #nowMs: () => number;
  readonly #topics = new Map<string, TopicState>();

  constructor(admin: SchemaReader, nowMs: () => number) {
    this.#admin = admin;
    this.#nowMs = nowMs;
  }

  /**
   * Returns the JSON of each value. It is undefined for a tombstone, for a value that does not decode, and for a topic
   * that had no protobuf schema at its first record, unless the value is prefixed JSON. Calls must not overlap.
   */
  async decode(records: readonly Decodable[]): Promise<(string | undefined)[]> {
    const nowMs = this.#nowMs();
    const results: (string | undefined)[] = [];
    for (const record of records) {
      const { topic } = record;
      const state = this.#topics.get(topic) ?? (await this.#open(topic, nowMs));
      const value = state.codec && record.valueBytes;
      let decoded = value && state.codec?.decode(value);
      if (value && nowMs - state.refreshedAtMs >= refreshMs[isMisfit(decoded) ? 'afterMisfit' : 'otherwise']) {
        await this.#refresh(topic, state);
        decoded = state.codec?.decode(value);
      }
      decoded ??= record.valueBytes && decodePrefixedJson(record.valueBytes);
      this.tally.add(record, decoded);
      results.push(decoded?.json);
    }
    return results;
  }

  async #open(topic: string, nowMs: number): Promise<TopicState> {
    const schema = await findSchema(this.#admin, topic);
    // The first record that does not match the schema may trigger an immediate refresh.
    const state = { codec: schema && valueCodecOf(schema), refreshedAtMs: nowMs - refreshMs.afterMisfit };
    this.#topics.set(topic, state);
    return state;
  }

  /** Keeps the version that it has if no other is available, so that the output does not fall back to bytes. */
  async #refresh(topic: string, state: TopicState): Promise<void> {
    try {
      state.codec = valueCodecOf(await this.#admin.schemas.get(topic, { timeoutMs: refreshTimeoutMs }));
    } catch (error) {
      if (!isDomainError(error)) throw error;
    }
    state.refreshedAtMs = this.#nowMs();
  }
}

function isMisfit(decoded: DecodedValue | undefined): boolean {
  return decoded !== undefined && (decoded.failure !== undefined || decoded.hasUnknownFields);
}
