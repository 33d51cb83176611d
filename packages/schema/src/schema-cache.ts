import { LRUCache } from 'lru-cache';
import type { IdentifiedSchema } from './definition.ts';

/** A compiled schema takes many times the memory of its definition, whose size is what this limits. */
const definitionBytesMax = 4 * 1024 * 1024;
const overheadBytes = 4 * 1024;

/** Remembers the results of `compile` for the most recently used schemas. */
export function cachedBySchema<Compiled extends object>(
  compile: (schema: IdentifiedSchema) => Compiled,
): (schema: IdentifiedSchema) => Compiled {
  const cache = new LRUCache<string, Compiled>({ maxSize: definitionBytesMax });
  return (schema) => {
    let compiled = cache.get(schema.id);
    if (compiled === undefined) {
      compiled = compile(schema);
      cache.set(schema.id, compiled, { size: schema.content.length + overheadBytes });
    }
    return compiled;
  };
}
