/** The client's reference, made from a small package: what it shows, what it hides, and what it refuses. */
import assert from 'node:assert/strict';
import { mkdtempDisposableSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { requireTsdoc } from './client.ts';
import { readDeclarations } from './client-declarations.ts';
import { section } from './client-section.ts';

function declarationsOf(source) {
  using scratch = mkdtempDisposableSync(join(tmpdir(), 'fleetmq-reference-'));
  const config = join(scratch.path, 'tsconfig.json');
  const entryPoint = join(scratch.path, 'index.ts');
  writeFileSync(config, JSON.stringify({ compilerOptions: { strict: true, types: [] }, files: ['index.ts'] }));
  writeFileSync(entryPoint, source);
  return readDeclarations(config, [entryPoint]);
}

function textOf(source, name) {
  const declaration = declarationsOf(source).find((each) => each.name === name);
  return section(declaration, new Map([['Bounds', '#bounds']])).join('\n');
}

test('a class shows its overloads, and hides what users do not call', () => {
  const source = `
    /** Opens the file. */
    /** A box. */
    export class Box {
      #secret = 1;
      protected start(): void {}
      static open(): void {}
      /** @internal */
      begin(): void {}
      /**
       * Puts a text.
       *
       * @throws FULL if it is full.
       * @see docs/using/queues.md#rate-limits
       */
      put(text: string, none?: undefined): void;
      /** Puts a number. */
      put(count: number): void;
      put(anything: unknown): void {}
    }`;
  const expected = [
    '## Box',
    'A box.',
    '### Box.put method',
    '```ts\nput(text: string): void\n```',
    'Puts a text.',
    'See [Rate limits](../../using/queues.md#rate-limits).',
    'Throws:',
    '- FULL if it is full.',
    '```ts\nput(count: number): void\n```',
    'Puts a number.',
  ];
  assert.equal(textOf(source, 'Box'), expected.join('\n'));
});

test('options include those of a base that is not exported, and link to those of one that is', () => {
  const source = `
    export interface Bounds { timeoutMs?: number }
    interface Shared {
      /** Default 1. */
      readonly size?: number | false | undefined;
    }
    export interface BoxOptions extends Shared, Bounds {}`;
  const expected = [
    '## BoxOptions',
    '| Option | Type | Description |',
    '|---|---|---|',
    '| `size?` | `number \\| false` | Default 1. |',
    'From [`Bounds`](#bounds): `timeoutMs`.',
  ];
  assert.equal(textOf(source, 'BoxOptions'), expected.join('\n'));
});

test('a class, a function, a method or an option without TSDoc is refused', () => {
  const declarations = declarationsOf(`
    export class Box { put(): void {} }
    export function open(): void {}
    export interface BoxOptions { size?: number }
    export interface Receipt { offset: number }`);
  assert.throws(() => requireTsdoc(declarations), /: Box, Box\.put, open, BoxOptions\.size$/);
});

test('a tag that the reference would drop is refused', () => {
  assert.throws(() => declarationsOf('/** @deprecated Use another. */ export function open(): void {}'), /@deprecated/);
});
