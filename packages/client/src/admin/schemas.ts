/** The schemas of topics. Brokers serve the reads too, and only a gateway serves the checks and changes. */
import { MetadataService } from '@fleetmq/gen/client/metadata';
import {
  SchemaFormat,
  type SchemaFinding as WireFinding,
  type SchemaVersion as WireVersion,
} from '@fleetmq/gen/common/schema';
import { AdminService } from '@fleetmq/gen/controller/admin';
import { pruneProtobuf } from '@fleetmq/schema';
import { DomainError } from '@fleetmq/shared';
import type { CallBounds } from '../options/call-bounds.ts';
import { checkArgument, checkBounds, checkCall } from '../options/call-bounds.ts';
import { is } from '../options/check-options.ts';
import { checkBody } from '../rpc/errors.ts';
import type { Metadata } from '../rpc/metadata.ts';
import { codec, encodeText, isBytes } from '../values/serde.ts';
import { idRule } from './arguments.ts';
import type { AdminCalls } from './calls.ts';
import type { Topics } from './topics.ts';

/** A schema to set or check. */
export type SchemaSource =
  | {
      /** A binary FileDescriptorSet with its imports, as `buf build -o schema.binpb` writes it. */
      readonly protobuf: Uint8Array;
      /** The full name of the message that each value is, such as `shop.Order`. */
      readonly message: string;
    }
  | {
      /** A JSON Schema document, or its text. */
      readonly jsonSchema: object | string;
    };

/** Describes one version of a topic's schema. */
export interface SchemaSummary {
  readonly topic: string;
  /** Starts at 1. The number of a deleted version is not reused. */
  readonly version: number;
  readonly format: 'protobuf' | 'json-schema';
  /** The full name of the protobuf message. It is empty for a JSON Schema. */
  readonly message: string;
  /** In milliseconds since the Unix epoch. */
  readonly createdAtMs: number;
  /** Whether it was added although it breaks an earlier version. */
  readonly forced: boolean;
}

export interface TopicSchema extends SchemaSummary {
  /** A binary FileDescriptorSet without comments and unused files, or a JSON Schema document in UTF-8. */
  readonly content: Uint8Array;
}

/** A change that prevents a new version from being added. */
export interface SchemaFinding {
  /** `undecided` means that the change is outside the subset of JSON Schema that can be judged. */
  readonly kind: 'breaking' | 'undecided';
  /** The newest version that the change conflicts with. */
  readonly version: number;
  /** What changed, such as `shop.Order.quantity` or `items[].price`. It is empty for the schema as a whole. */
  readonly field: string;
  /** The ID of Buf's rule, the JSON Schema keyword, or `SUPERSEDED`. */
  readonly rule: string;
  readonly message: string;
}

export interface SchemaCheck {
  /** Whether `set` would accept the schema without `force`. If `rejectSuperseded` applies, this and `unchanged` are false. */
  readonly compatible: boolean;
  /** Whether `set` would add no version, because the schema equals the newest one or `earlierVersion`. */
  readonly unchanged: boolean;
  /** The superseded version that the schema equals, if that is why it is unchanged or rejected. Otherwise 0. */
  readonly earlierVersion: number;
  /** Describes what enforcement ignores or may judge wrongly. A warning never prevents a version. */
  readonly warnings: readonly string[];
  /** The topic's newest version, or 0 if it has no schema. */
  readonly newestVersion: number;
  /** At most 100. */
  readonly findings: readonly SchemaFinding[];
}

/** Describes the version that is in effect after the call. */
export interface SetSchemaResult extends SchemaSummary {
  /** Whether no version was added, because the schema equals the newest one or `earlierVersion`. */
  readonly unchanged: boolean;
  /** The superseded version that the schema equals, if that is why it is unchanged. Otherwise 0. */
  readonly earlierVersion: number;
  /** Describes what enforcement ignores or may judge wrongly. A warning never prevents a version. */
  readonly warnings: readonly string[];
  /** What `force` overrode. */
  readonly findings: readonly SchemaFinding[];
}

type VersionOptions = CallBounds & { readonly version?: number | undefined };

/**
 * `admin.schemas`, which sets, checks, reads and deletes the schemas of topics.
 *
 * @see docs/using/schemas.md
 */
export class Schemas {
  readonly #calls: AdminCalls;
  readonly #metadata: Metadata;
  readonly #topics: Topics;

  constructor(calls: AdminCalls, metadata: Metadata, topics: Topics) {
    this.#calls = calls;
    this.#metadata = metadata;
    this.#topics = topics;
  }

  /**
   * Adds a version of a topic's schema, unless it equals the newest one. It is in effect when the call resolves.
   * Setting a superseded version again succeeds, and changes nothing if it would break a later one. Use `force` to go
   * back to it. The topic's `schema.compatibility` decides which changes to a JSON Schema are breaking.
   *
   * @throws SCHEMA_INCOMPATIBLE if it breaks an earlier version and `force` is not set.
   * @throws INVALID_REQUEST if it is not a usable schema; LIMIT_EXCEEDED if it is too large; TOPIC_NOT_FOUND.
   * @example
   * await client.admin.schemas.set('orders', { protobuf: await readFile('shop.binpb'), message: 'shop.Order' });
   */
  async set(
    topic: string,
    source: SchemaSource,
    given: CallBounds & { readonly force?: boolean | undefined } = {},
  ): Promise<SetSchemaResult> {
    const options = checkCall('schemas.set()', given, { force: is.boolean });
    const request = { ...this.#head(topic), definition: toDefinition(source), force: options.force ?? false };
    const { schema, unchanged, earlierVersion, warnings, findings, metadataVersion } = await this.#calls.idempotent(
      options,
      async (channel, call) =>
        checkBody(await channel.unary(AdminService.method.setSchema, request, call), `set the schema of ${topic}`),
    );
    this.#calls.noteVersion(metadataVersion);
    return { ...toSummary(topic, schema), unchanged, earlierVersion, warnings, findings: findings.map(toFinding) };
  }

  /**
   * Compares a schema with the topic's versions, and changes nothing. It throws as `set` does, except for findings.
   * With `rejectSuperseded`, an earlier version that `set` would accept without putting it into effect is incompatible.
   */
  async check(
    topic: string,
    source: SchemaSource,
    given: CallBounds & { readonly rejectSuperseded?: boolean | undefined } = {},
  ): Promise<SchemaCheck> {
    const options = checkCall('schemas.check()', given, { rejectSuperseded: is.boolean });
    const request = { ...this.#head(topic), definition: toDefinition(source) };
    const { findings, unchanged, earlierVersion, warnings, newestVersion } = await this.#calls.idempotent(
      options,
      async (channel, call) =>
        checkBody(await channel.unary(AdminService.method.checkSchema, request, call), `check a schema of ${topic}`),
    );
    const isRejected = options.rejectSuperseded === true && earlierVersion > 0;
    return {
      compatible: findings.length === 0 && !isRejected,
      unchanged: unchanged && !isRejected,
      earlierVersion,
      warnings,
      newestVersion,
      findings: isRejected ? [supersededFinding(earlierVersion, newestVersion)] : findings.map(toFinding),
    };
  }

  /**
   * Returns one version of a topic's schema, by default the newest.
   *
   * @throws SCHEMA_NOT_FOUND or TOPIC_NOT_FOUND.
   */
  async get(topic: string, given: VersionOptions = {}): Promise<TopicSchema> {
    const { schema } = await this.#read(topic, checkCall('schemas.get()', given, { version: idRule }));
    return { ...toSummary(topic, schema), content: schema?.definition?.content ?? new Uint8Array(0) };
  }

  /**
   * Returns the stored versions of a topic's schema, oldest first.
   *
   * @throws SCHEMA_NOT_FOUND or TOPIC_NOT_FOUND.
   */
  async versions(topic: string, given: CallBounds = {}): Promise<readonly SchemaSummary[]> {
    const { versions } = await this.#read(topic, checkBounds('schemas.versions()', given));
    return versions.map((version) => toSummary(topic, version));
  }

  /** Returns the newest version of every topic that has a schema, ordered by topic. */
  async list(given: CallBounds = {}): Promise<readonly SchemaSummary[]> {
    const topics = await this.#topics.list(checkBounds('schemas.list()', given));
    return topics.flatMap(({ name, schema }) => (schema === undefined ? [] : toSummary(name, schema)));
  }

  /**
   * Deletes one version of a topic's schema, or by default all of them. No record changes.
   *
   * @throws SCHEMA_NOT_FOUND or TOPIC_NOT_FOUND.
   * @throws INVALID_REQUEST if it would leave a topic that has `schema.enforce=true` without a schema.
   */
  async delete(topic: string, given: VersionOptions = {}): Promise<void> {
    const options = checkCall('schemas.delete()', given, { version: idRule });
    const request = { ...this.#head(topic), schemaVersion: options.version ?? 0 };
    const done = await this.#calls.change('SCHEMA_NOT_FOUND', options, async (channel, call) =>
      checkBody(await channel.unary(AdminService.method.deleteSchema, request, call), `delete the schema of ${topic}`),
    );
    if (done !== undefined) this.#calls.noteVersion(done.metadataVersion);
  }

  #read(topic: string, options: VersionOptions) {
    const request = { ...this.#head(topic), schemaVersion: options.version ?? 0 };
    return this.#metadata.call(this.#calls.bounds(options), async (channel, call) =>
      checkBody(await channel.unary(MetadataService.method.getSchema, request, call), `schema of ${topic}`),
    );
  }

  #head(topic: string): { readonly clientId: string; readonly name: string } {
    checkArgument('topic', topic, is.string);
    return { clientId: this.#calls.clientId, name: topic };
  }
}

/** A descriptor set is pruned here too, because that of a whole repository may exceed the limit on a request. */
function toDefinition(source: SchemaSource): { format: SchemaFormat; content: Uint8Array; message?: string } {
  const { protobuf, message = '', jsonSchema, ...others } = Object(source);
  if (
    Object.keys(others).length === 0 &&
    isBytes(protobuf) &&
    typeof message === 'string' &&
    jsonSchema === undefined
  ) {
    return { ...pruneProtobuf({ content: protobuf, message }), format: SchemaFormat.PROTOBUF };
  }
  if (jsonSchema !== undefined && Object.keys(source).length === 1) {
    const content =
      typeof jsonSchema === 'string'
        ? encodeText(jsonSchema)
        : isBytes(jsonSchema)
          ? jsonSchema
          : codec.json().encode(jsonSchema);
    return { format: SchemaFormat.JSON_SCHEMA, content };
  }
  throw new DomainError(
    'INVALID_REQUEST',
    'a schema is { protobuf: Uint8Array, message: string } or { jsonSchema: object | string }',
  );
}

function toSummary(topic: string, schema: WireVersion | undefined): SchemaSummary {
  const { version = 0, definition, createdAtMs = 0n, forced = false } = schema ?? {};
  const format = definition?.format === SchemaFormat.PROTOBUF ? 'protobuf' : 'json-schema';
  return { topic, version, format, message: definition?.message ?? '', createdAtMs: Number(createdAtMs), forced };
}

function supersededFinding(earlier: number, newest: number): SchemaFinding {
  const message = `the schema is the same as the superseded version ${earlier}, which breaks a later one`;
  return { kind: 'breaking', version: newest, field: '', rule: 'SUPERSEDED', message };
}

function toFinding({ undecided, version, field, rule, message }: WireFinding): SchemaFinding {
  return { kind: undecided ? 'undecided' : 'breaking', version, field, rule, message };
}
