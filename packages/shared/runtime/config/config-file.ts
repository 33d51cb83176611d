/**
 * Reads settings from a YAML (or JSON) file, in UTF-8 or UTF-16 and with any line ending. Aliases and merge keys are resolved,
 * and top-level `x-` keys are ignored so that they can hold anchors. Scalars are passed on as they were written, so a
 * value means the same here as in a flag: `rack: 01` is the text "01", and `port: "7600"` is a number.
 */
import { readFileSync } from 'node:fs';
import { DomainError, suggestion } from '@fleetmq/shared';
import { type Document, isMap, isScalar, LineCounter, parseDocument, visit } from 'yaml';
import { decodeFile } from '../text-file.ts';
import type { Setting } from './config-schema.ts';
import { type Found, messageOf, type SourceResult } from './config-sources.ts';
import { expandHome } from './home-path.ts';

/** Throws INVALID_CONFIG if the file cannot be read or parsed, since every required setting would then look missing. */
export function readFileSource(path: string, settings: readonly Setting[]): SourceResult {
  const lines = new LineCounter();
  let document: Document;
  let root: unknown;
  try {
    document = parseDocument(normalize(decodeFile(readFileSync(expandHome(path)))), {
      lineCounter: lines,
      merge: true,
      logLevel: 'error',
    });
    const [error] = [...document.errors, ...document.warnings];
    if (error !== undefined) throw error;
    root = valuesOf(document) ?? {};
    if (!isSection(root)) throw new Error('expected a map of sections, with lines such as "key: value"');
  } catch (error) {
    const text = `the file ${path} cannot be read: ${messageOf(error).trimEnd()}`;
    throw new DomainError('INVALID_CONFIG', text, { cause: error });
  }
  return collect(root, settings, (keys) => `${path}:${lines.linePos(offsetOf(document, keys)).line}`);
}

function normalize(text: string): string {
  // Text copied from a web page often has no-break spaces as indentation or after a colon, where YAML needs real ones.
  return text.replace(/\r\n?/g, '\n').replace(/(?<=^[ \u00a0]*-?|:)\u00a0/gm, ' ');
}

function valuesOf(document: Document): unknown {
  visit(document, {
    Scalar(_, scalar) {
      if (typeof scalar.value === 'number' || typeof scalar.value === 'boolean') scalar.value = scalar.source;
    },
  });
  // The round trip throws for an alias that contains itself.
  return JSON.parse(JSON.stringify(document.toJS()));
}

function collect(root: object, settings: readonly Setting[], placeOf: (keys: string[]) => string): SourceResult {
  const names = settings.map(({ key }) => key);
  const found: Found[] = [];
  const problems: string[] = [];
  const add = (setting: Setting, value: unknown, place: string): void => {
    const { key } = setting;
    const earlier = found.find((each) => each.setting === setting);
    if (earlier !== undefined) problems.push(`${key} is set twice, in ${earlier.origin.place} and ${place}`);
    else if (value === null) problems.push(`${key} in ${place} is empty: give it a value or remove it`);
    else found.push({ setting, value: setting.parse(value), origin: { kind: 'file', place } });
  };
  const walk = (section: object, parents: readonly string[]): void => {
    for (const [name, value] of Object.entries(section)) {
      const keys = [...parents, name];
      const key = keys.join('.');
      const setting = settings.find((each) => each.key === key);
      const child = names.find((each) => each.startsWith(`${key}.`));
      if (setting !== undefined) add(setting, value, placeOf(keys));
      else if (child === undefined) {
        if (!key.startsWith('x-')) problems.push(`unknown key ${key} in ${placeOf(keys)}${suggestion(key, names)}`);
      } else if (isSection(value)) walk(value, keys);
      else if (value !== null) problems.push(`${key} in ${placeOf(keys)} is a section: set its keys, such as ${child}`);
    }
  };
  walk(root, []);
  return { found, problems };
}

function isSection(value: unknown): value is object {
  return typeof value === 'object' && value !== null && !Array.isArray(value);
}

/** Returns the position of a key or, for one that an alias supplies, of the section that uses the alias. */
function offsetOf(document: Document, keys: readonly string[]): number {
  let node: unknown = document.contents;
  let offset = 0;
  for (const name of keys) {
    const pair = isMap(node) ? node.items.find(({ key }) => isScalar(key) && key.value === name) : undefined;
    if (isScalar(pair?.key)) offset = pair.key.range?.[0] ?? offset;
    node = pair?.value;
  }
  return offset;
}
