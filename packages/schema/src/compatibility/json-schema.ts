/**
 * Decides whether a new version of a JSON Schema accepts the same records as an earlier one, apart from new optional
 * properties. It never calls a change compatible unless it can tell: a change to a keyword outside the subset that it
 * judges, or next to one, is undecided. docs/reference/schema-compatibility.md lists the subset.
 */
import type { SchemaFinding } from '../definition.ts';
import { isJsonObject, type JsonObject, propertyPath, quote, shorten, standardCopy } from './json-document.ts';
import { canonical, constraintsOf, isUnchanged, PairSet, Version } from './json-equality.ts';

/** The keywords that must keep their value, by the type that they apply to, with the value that omitting them implies. */
const fixedKeywords: Readonly<Record<string, JsonObject>> = {
  integer: {
    minimum: undefined,
    maximum: undefined,
    exclusiveMinimum: undefined,
    exclusiveMaximum: undefined,
    multipleOf: undefined,
    format: undefined,
  },
  string: { minLength: 0, maxLength: undefined, pattern: undefined, format: undefined },
  array: { minItems: 0, maxItems: undefined, uniqueItems: false },
  object: { minProperties: 0, maxProperties: undefined },
};

const subset = new Set([
  ...'type enum const items properties required additionalProperties'.split(' '),
  ...Object.values(fixedKeywords).flatMap(Object.keys),
]);

const allTypes = ['null', 'boolean', 'number', 'string', 'array', 'object'];

/** Two versions of the schema for one field. */
interface Site<Schema = JsonObject> {
  readonly old: Schema;
  readonly now: Schema;
  readonly field: string;
  /** A keyword, here or in a parent, that may also constrain this field and whose effect cannot be judged. */
  readonly obstacle: string | undefined;
}

/** Both documents must be valid schemas. A change in a shared definition is reported for the nearest field that uses it. */
export function compareJsonSchemas(before: unknown, after: unknown): SchemaFinding[] {
  if (canonical(before) === canonical(after)) return [];
  return new Comparison(new Version(standardCopy(before)), new Version(standardCopy(after))).run();
}

class Comparison {
  readonly #before: Version;
  readonly #after: Version;
  readonly #pending: Site<unknown>[];
  readonly #findings: SchemaFinding[] = [];

  constructor(before: Version, after: Version) {
    this.#before = before;
    this.#after = after;
    this.#pending = [{ old: before.root, now: after.root, field: '', obstacle: undefined }];
  }

  run(): SchemaFinding[] {
    const [seen, seenWithObstacle] = [new PairSet(), new PairSet()];
    // The iteration also visits the sites that are added while it runs.
    for (const site of this.#pending) {
      const [old, now] = [this.#before.follow(site.old ?? true), this.#after.follow(site.now ?? true)];
      const isNewPair = (site.obstacle === undefined ? seen : seenWithObstacle).add(old, now);
      const needsComparing = typeof old === 'boolean' && typeof now === 'boolean' ? old !== now : isNewPair;
      if (needsComparing) this.#compare({ ...site, old: asObject(old), now: asObject(now) });
    }
    return this.#findings;
  }

  #compare(given: Site): void {
    const [oldBranch, newBranch] = [nonNullBranch(given.old), nonNullBranch(given.now)];
    if (oldBranch !== undefined && newBranch !== undefined) {
      this.#pending.push({ ...given, old: oldBranch, now: newBranch });
      return;
    }
    const site = { ...given, obstacle: this.#compareOutsideSubset(given) ?? given.obstacle };
    const { old, now, field } = site;
    this.#compareValues(site);
    const sharedTypes = typesOf(old).filter((type) => typesOf(now).includes(type));
    for (const [keyword, implied] of Object.entries(
      Object.assign({}, ...sharedTypes.map((type) => fixedKeywords[type])),
    )) {
      if ((old[keyword] ?? implied) === (now[keyword] ?? implied)) continue;
      this.#report(site, keyword, `changed ${keyword} from ${describe(old[keyword])} to ${describe(now[keyword])}`);
    }
    // An enum of objects or arrays also constrains their members.
    const inner = { ...site, obstacle: site.obstacle ?? ['enum', 'const'].find((keyword) => keyword in old) };
    if (sharedTypes.includes('object')) this.#compareProperties(inner);
    if (sharedTypes.includes('array') && !isTuple(site)) {
      this.#pending.push({ ...inner, old: old['items'], now: now['items'], field: `${field}[]` });
    }
  }

  /** Reports the keywords outside the subset that changed, and returns one that could interact with other changes. */
  #compareOutsideSubset(site: Site): string | undefined {
    const { old, now, field } = site;
    const keywords = [...new Set([...constraintsOf(old), ...constraintsOf(now)])];
    const outside = keywords.filter((keyword) => !subset.has(keyword) || (keyword === 'items' && isTuple(site)));
    // Next to unevaluatedProperties, even adding `"additionalProperties": true` changes what is accepted.
    const evaluating = outside.some((keyword) => keyword.startsWith('unevaluated'))
      ? ['items', 'additionalProperties'].filter((keyword) => keyword in old !== keyword in now)
      : [];
    for (const rule of new Set([...outside, ...evaluating])) {
      if (isUnchanged(rule, [old[rule], now[rule]], this.#before, this.#after)) continue;
      const change = /^\$.*ref$/i.test(rule) ? 'may refer to something that changed' : 'changed';
      const message = `${nameOf(field)} uses ${rule}, which ${change} in a way that cannot be judged`;
      this.#findings.push({ kind: 'undecided', field, rule, message });
    }
    return outside.find((keyword) => keyword !== 'propertyNames');
  }

  #compareValues(site: Site): void {
    const { old, now } = site;
    const [oldValues, newValues] = [valuesOf(old), valuesOf(now)];
    const rule = 'enum' in old || 'enum' in now ? 'enum' : 'const';
    if (oldValues !== undefined && newValues !== undefined) {
      const [lost, gained] = [valuesMissingFrom(newValues, oldValues), valuesMissingFrom(oldValues, newValues)];
      if (lost.length > 0) this.#report(site, rule, `no longer allows ${quote(lost)}, which existing records may hold`);
      if (gained.length > 0) this.#report(site, rule, `now allows ${quote(gained)}, which consumers may not expect`);
    } else if (describeTypes(old) !== describeTypes(now)) {
      this.#report(site, 'type', `changed type from ${describeTypes(old)} to ${describeTypes(now)}`);
    } else if (oldValues !== undefined || newValues !== undefined) {
      const values = quote([...(oldValues ?? newValues)!.values()]);
      this.#report(site, rule, `is ${oldValues === undefined ? 'now' : 'no longer'} limited to ${values}`);
    }
  }

  #compareProperties(site: Site): void {
    const { old, now } = site;
    const [oldProperties, newProperties] = [propertiesOf(old), propertiesOf(now)];
    const [oldRequired, newRequired] = [requiredOf(old), requiredOf(now)];
    const [oldRest, newRest] = [
      this.#before.follow(old['additionalProperties']),
      this.#after.follow(now['additionalProperties']),
    ];
    for (const name of new Set([...oldProperties.keys(), ...newProperties.keys(), ...oldRequired, ...newRequired])) {
      const field = propertyPath(site.field, name);
      const property = { ...site, field, old: oldProperties.get(name) ?? oldRest, now: newProperties.get(name) };
      if (oldProperties.has(name) && !newProperties.has(name)) {
        this.#report(property, 'properties', 'was removed', 'keep it, and mark it "deprecated": true');
        continue;
      }
      if (oldRequired.has(name) && !newRequired.has(name)) {
        this.#report(property, 'required', 'is no longer required, but consumers may rely on it', 'keep it required');
      } else if (newRequired.has(name) && !oldRequired.has(name)) {
        this.#report(property, 'required', 'is now required, but existing records may lack it', 'make it optional');
      }
      if (!newProperties.has(name)) continue;
      // A property is not new if the earlier version required it, or gave it a schema through additionalProperties.
      const isNew = !oldProperties.has(name) && !oldRequired.has(name) && (oldRest === false || isOpen(oldRest));
      if (site.obstacle !== undefined && !oldProperties.has(name)) this.#report(property, 'properties', 'was added');
      else if (!isNew) this.#pending.push(property);
    }
    if ((oldRest === false) !== (newRest === false)) {
      this.#report(
        site,
        'additionalProperties',
        `${newRest === false ? 'no longer' : 'now'} allows additional properties`,
      );
    } else {
      this.#pending.push({ ...site, old: oldRest, now: newRest, field: site.field === '' ? '*' : `${site.field}.*` });
    }
  }

  #report({ field, obstacle }: Site<unknown>, rule: string, change: string, remedy = 'undo the change'): void {
    const [kind, ending] =
      obstacle === undefined
        ? (['breaking', remedy] as const)
        : (['undecided', `the effect cannot be judged, because ${obstacle} may also apply to it`] as const);
    this.#findings.push({ kind, field, rule, message: `${nameOf(field)} ${change}; ${ending}` });
  }
}

function nameOf(field: string): string {
  return field === '' ? 'the record' : shorten(field, 200);
}

function describe(value: unknown): string {
  return value === undefined ? 'none' : quote(value);
}

function asObject(schema: unknown): JsonObject {
  if (isJsonObject(schema)) return schema;
  return schema === false ? { type: [] } : {};
}

function isOpen(schema: unknown): boolean {
  return constraintsOf(asObject(schema)).length === 0;
}

function isTuple({ old, now }: Site): boolean {
  return Array.isArray(old['items']) || Array.isArray(now['items']);
}

/** The X of `{"anyOf": [X, {"type": "null"}]}`, which is how zod and Pydantic write a value that may be null. */
function nonNullBranch(schema: JsonObject): unknown {
  if (constraintsOf(schema).join() !== 'anyOf') return undefined;
  const branches = schema['anyOf'] as unknown[];
  const others = branches.filter((branch) => canonical(branch) !== '{"type":"null"}');
  return branches.length === 2 && others.length === 1 ? others[0] : undefined;
}

/** The types that a schema allows, in which `number` implies `integer`. */
function typesOf(schema: JsonObject): string[] {
  const types = [schema['type'] ?? allTypes].flat() as string[];
  return types.includes('number') ? [...types, 'integer'] : types;
}

function describeTypes(schema: JsonObject): string {
  const types = typesOf(schema);
  if (allTypes.every((type) => types.includes(type))) return 'any';
  const shown = types.filter((type) => type !== 'integer' || !types.includes('number'));
  return shown.sort().join(' or ') || 'none';
}

function typeOf(value: unknown): string {
  if (value === null) return 'null';
  if (Array.isArray(value)) return 'array';
  return Number.isInteger(value) ? 'integer' : typeof value;
}

/** The values that `enum`, `const` and `type` allow together, by their JSON, or undefined if none are listed. */
function valuesOf(schema: JsonObject): Map<string, unknown> | undefined {
  const listed = (schema['enum'] as unknown[] | undefined) ?? ('const' in schema ? [schema['const']] : undefined);
  const allowed = listed
    ?.filter((value) => typesOf(schema).includes(typeOf(value)))
    .filter((value) => !('const' in schema) || canonical(value) === canonical(schema['const']));
  return allowed && new Map(allowed.map((value) => [canonical(value), value]));
}

function valuesMissingFrom(others: Map<string, unknown>, values: Map<string, unknown>): unknown[] {
  return [...values].filter(([text]) => !others.has(text)).map(([, value]) => value);
}

function propertiesOf(schema: JsonObject): Map<string, unknown> {
  return new Map(Object.entries(schema['properties'] ?? {}));
}

function requiredOf(schema: JsonObject): Set<string> {
  return new Set(schema['required'] as string[] | undefined);
}
