/** Gives the parts of a topic's screen its newest schema. Records keep their bytes, and are decoded only to be shown. */
import { type DecodedValue, decodePrefixedJson, type ValueCodec, valueCodecOf } from '@fleetmq/client/formats';
import type { TopicDescription, TopicSchema } from '@fleetmq/client/web';
import { type ComponentChildren, createContext } from 'preact';
import { useContext, useMemo, useRef } from 'preact/hooks';
import { type Resource, useResource } from '../state/resource.ts';
import { Loaded } from '../ui/states.tsx';

interface TopicValues {
  readonly schema: TopicSchema | undefined;
  /** Undefined unless the schema is protobuf. */
  readonly codec: ValueCodec | undefined;
  /** Returns undefined for a tombstone, and for a value that is neither protobuf nor JSON with a registry's prefix. */
  readonly decode: (bytes: Uint8Array | undefined) => DecodedValue | undefined;
}

const Values = createContext(valuesOf(undefined));

export function useTopicSchema(): TopicValues {
  return useContext(Values);
}

/** Loads one version once, or nothing if `version` is undefined. */
export function useSchemaVersion(
  { name, topicId }: TopicDescription['topic'],
  version: number | undefined,
): Resource<TopicSchema | undefined> {
  const key = `${topicId} ${version}`;
  const loaded = useRef<{ key: string; schema: TopicSchema } | undefined>(undefined);
  return useResource(key, async ({ admin }, signal) => {
    if (version === undefined) return undefined;
    if (loaded.current?.key !== key)
      loaded.current = { key, schema: await admin.schemas.get(name, { version, signal }) };
    return loaded.current.schema;
  });
}

/** Its children wait for the first schema, so that they never show or send a value as if there were none. */
export function TopicSchemaProvider({
  topic,
  children,
}: {
  topic: TopicDescription['topic'];
  children: ComponentChildren;
}) {
  const { value, error } = useSchemaVersion(topic, topic.schema?.version);
  // The previous version stays in use while a new one loads, so that a list or a form keeps its state.
  const current = useRef<TopicSchema | undefined>(undefined);
  current.current = topic.schema && (value ?? current.current);
  const schema = current.current;
  const values = useMemo(() => valuesOf(schema), [schema]);
  const isReady = topic.schema === undefined || schema !== undefined;
  return (
    <Loaded resource={isReady ? { value: values } : { error }}>
      {() => <Values.Provider value={values}>{children}</Values.Provider>}
    </Loaded>
  );
}

function valuesOf(schema: TopicSchema | undefined): TopicValues {
  const codec = schema && valueCodecOf(schema);
  const cache = new WeakMap<Uint8Array, DecodedValue | undefined>();
  const decode: TopicValues['decode'] = (bytes) => {
    if (bytes === undefined) return undefined;
    if (!cache.has(bytes)) cache.set(bytes, codec ? codec.decode(bytes) : decodePrefixedJson(bytes));
    return cache.get(bytes);
  };
  return { schema, codec, decode };
}
