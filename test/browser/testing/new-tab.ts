/** Opens a blank tab. Playwright's `newPage` has no timeout, so a tab that never finishes starting would use up the time of its whole file. */
import type { Browser, BrowserContextOptions, Page } from 'playwright-core';
import { hangMs } from '../../../tools/faults/src/hang-limit.ts';
import { within } from '../../../tools/faults/src/hostile/tally.ts';

/** `parent` is a browser, or one of its contexts. Only a browser takes `options`. */
export async function newTab(parent: Pick<Browser, 'newPage'>, options: BrowserContextOptions = {}): Promise<Page> {
  const tab = await within(parent.newPage(options), hangMs);
  if (tab === undefined) throw new Error(`Chromium has not opened a tab within ${hangMs} ms`);
  return tab;
}
