/** The commands of a page, both its blocks and those in its prose. A test takes them in any order, and then checks that none is left. */
import assert from 'node:assert/strict';
import { blocksToRun } from '../../testing/guide.ts';
import { readPage } from '../../testing/markdown.ts';

export class PageCommands {
  readonly #all: string[];
  readonly #taken = new Set<string>();

  constructor(page: string) {
    const blocks = blocksToRun(page).map(({ text }) => text.trim());
    const inProse = readPage(page).match(/(?<=`)(sudo|systemctl|fleetmq) [^`\n]+(?=`)/g) ?? [];
    this.#all = [...new Set([...blocks, ...inProse])];
  }

  /** Returns the command that equals `text`, or else the only one that contains it, with these values for its placeholders. */
  take(text: string, values: Record<string, string | number> = {}): string {
    const found = this.#all.includes(text) ? [text] : this.#all.filter((command) => command.includes(text));
    assert.equal(found.length, 1, `"${text}" must select one command: ${found.join(' | ')}`);
    this.#taken.add(found[0]);
    return found[0].replace(/\b[A-Z][A-Z_:]*\b/g, (name) => String(values[name] ?? name));
  }

  left(): string[] {
    return this.#all.filter((command) => !this.#taken.has(command));
  }
}
