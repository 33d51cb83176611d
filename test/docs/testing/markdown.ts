/** Reads the parts of the manual that tests compare with the product. */
import { globSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';

export const root: string = fileURLToPath(new URL('../../../', import.meta.url));

/** Every Markdown page, relative to the repository root. */
export const pages: readonly string[] = globSync(
  ['*.md', '{bench,docs,packages,proto,services}/**/*.md', 'examples/{,*/}*.md'],
  { cwd: root, exclude: ['**/node_modules', '**/dist', 'packages/{client,nestjs}'] },
).sort();

export function readPage(path: string): string {
  return readFileSync(join(root, path), 'utf8');
}

/** The cells of each row of every table whose first column has this heading. */
export function tableRows(text: string, heading: string): string[][] {
  const tables = text.match(/(^\|.*\n)+/gm) ?? [];
  return tables
    .filter((table) => table.startsWith(`| ${heading} |`))
    .flatMap((table) => table.trimEnd().split('\n').slice(2))
    .map((row) => row.slice(1, -1).split('|'))
    .map((cells) => cells.map((cell) => cell.trim()));
}

/** The names in backticks. `a.{b,c}` stands for `a.b` and `a.c`. */
export function namesIn(cell: string): string[] {
  return [...cell.matchAll(/`([^`]+)`/g)].flatMap(([, name]) => expand(name as string));
}

function expand(name: string): string[] {
  const [, before, choices, rest] = /^(.*?)\{(.*?)\}(.*)$/.exec(name) ?? [];
  return choices === undefined ? [name] : choices.split(',').flatMap((each) => expand(`${before}${each}${rest}`));
}
