/**
 * Formats a command's own text for `--help`. Its `summary` is one line, which the list of commands shows too. Its optional
 * `description` has the rest, and is also its text in docs/reference/commands.md. A description is a small part of Markdown:
 * paragraphs, lists with `-`, code spans, and links to paths such as docs/using/queues.md#order. A flag needs no code span.
 */
import type { Command, Help, HelpConfiguration } from 'commander';

const link = /\[([^\]]+)\]\(docs\/([^)]+)\)/g;

export const helpFormat: HelpConfiguration = {
  // commander does not wrap a narrower column, and its default of 40 is too much beside the longest names.
  minWidthToWrap: 30,
  commandDescription(this: Help, command: Command): string {
    const width = this.helpWidth ?? 80;
    const formatItem = (item: string): string => `  - ${this.boxWrap(item, width - 4).replaceAll('\n', '\n    ')}`;
    const blocks = blocksOf(command);
    const texts = blocks.map((block) => block.replace(link, '$1').replace(/^- (.*)/gm, (_, item) => formatItem(item)));
    return [...texts, ...linkedPages(blocks)].join('\n\n');
  },
};

/** Returns the summary as a sentence, and then the description's paragraphs and lists. Each paragraph or item is one line. */
export function blocksOf(command: Command): string[] {
  const sentence = command.summary().replace(/^(.)(.*)$/, (_, first, rest) => `${first.toUpperCase()}${rest}.`);
  const blocks = [sentence, ...command.description().split(/\n\s*\n/)];
  return blocks.map(unwrap).filter((block) => block !== '');
}

function unwrap(block: string): string {
  const unindented = block.trim().replace(/^ +/gm, '');
  return unindented.replace(/\n(?!- )/g, ' ');
}

/** A terminal shows only the text of a link, so the targets follow the description. */
function linkedPages(blocks: readonly string[]): string[] {
  const paths = Array.from(blocks.join().matchAll(link), ([, , path = '']) => `  ${path.replace('.md', '.html')}`);
  if (paths.length === 0) return [];
  return [['In the manual, which gateways serve at /docs/:', ...new Set(paths)].join('\n')];
}
