/**
 * Decides how a JSON Schema document is read: where its subschemas are, what a local `$ref` points to, and which
 * keywords are only annotations. The validator and the compatibility rules share it, so that they cannot disagree.
 */

import { toWellFormed } from '@fleetmq/shared';

export type JsonObject = Record<string, unknown>;

/** Keywords whose value is a schema or a list of schemas. */
export const schemaKeywords: ReadonlySet<string> = new Set([
  ...'allOf anyOf oneOf not if then else'.split(' '),
  ...'items prefixItems additionalItems unevaluatedItems contains'.split(' '),
  ...'additionalProperties unevaluatedProperties propertyNames'.split(' '),
]);

/** Keywords whose value maps names to schemas. */
export const schemaMapKeywords: ReadonlySet<string> = new Set(
  'properties patternProperties dependentSchemas dependencies $defs definitions'.split(' '),
);

const annotations: ReadonlySet<string> = new Set([
  ...'title description default examples deprecated readOnly writeOnly $comment'.split(' '),
  ...'contentEncoding contentMediaType contentSchema'.split(' '),
  // These are not in the standard, but OpenAPI, schema generators and editors write them.
  ...'discriminator example externalDocs xml components id errorMessage'.split(' '),
  ...'enumNames enumDescriptions markdownDescription deprecationMessage'.split(' '),
]);

export function isAnnotation(keyword: string): boolean {
  return annotations.has(keyword) || keyword.startsWith('x-');
}

export function isJsonObject(value: unknown): value is JsonObject {
  return typeof value === 'object' && value !== null && !Array.isArray(value);
}

/** The unescaped segments of a JSON Pointer, such as `/items/2`. */
export function pointerSegments(pointer: string): string[] {
  return pointer
    .split('/')
    .slice(1)
    .map((segment) => segment.replaceAll('~1', '/').replaceAll('~0', '~'));
}

/** What a reference such as `#` or `#/$defs/Item` points to. Every other kind of reference yields undefined. */
export function resolvePointer(root: unknown, reference: unknown): unknown {
  if (typeof reference !== 'string' || !/^#($|\/)/.test(reference)) return undefined;
  let target = root;
  for (const segment of pointerSegments(decodeURIComponent(reference))) {
    if (typeof target !== 'object' || target === null || !Object.hasOwn(target, segment)) return undefined;
    target = (target as JsonObject)[segment];
  }
  return target;
}

/** Every schema object in the document, with its location. */
export function subschemas(root: unknown): Map<JsonObject, string> {
  const found = new Map<JsonObject, string>();
  const visit = (schema: unknown, location: string): void => {
    if (Array.isArray(schema)) for (const [index, member] of schema.entries()) visit(member, `${location}/${index}`);
    else if (isJsonObject(schema) && !found.has(schema)) found.set(schema, location);
  };
  visit(root, '#');
  // The iteration also reaches the entries that are added while it runs.
  for (const [schema, location] of found) {
    for (const [keyword, value] of Object.entries(schema)) {
      if (schemaKeywords.has(keyword)) visit(value, `${location}/${keyword}`);
      else if (keyword === '$ref') visit(resolvePointer(root, value), String(value));
      else if (schemaMapKeywords.has(keyword) && isJsonObject(value)) {
        for (const [name, member] of Object.entries(value)) visit(member, `${location}/${keyword}/${name}`);
      }
    }
  }
  return found;
}

/** Extends a path such as `items[2]` by a property. A name that could be misread is quoted. */
export function propertyPath(path: string, name: string): string {
  if (!/^[\p{L}_$@][\p{L}\p{N}_$-]*$/u.test(name)) return `${path}[${quote(name)}]`;
  return path === '' ? name : `${path}.${name}`;
}

/** A value as JSON of bounded length, without the control characters that a terminal would act on. */
export function quote(value: unknown): string {
  return shorten(JSON.stringify(value).replace(/[\p{Cc}\p{Cf}]/gu, '\ufffd'), 100);
}

export function shorten(text: string, maxLength: number): string {
  return text.length <= maxLength ? text : `${toWellFormed(text.slice(0, maxLength - 3))}...`;
}
