/**
 * Opens a blank tab. Playwright's `newPage` has no timeout, so a tab that never finishes starting would use up the time of its whole file.
 * None of the product's code has run in a blank tab, so replacing it cannot hide a fault of the product.
 */
import type { Browser, BrowserContextOptions, Page } from 'playwright-core';
import { within } from '../../../packages/testkit/src/hostile/tally.ts';

const attemptsMax = 3;

/** `parent` is a browser, or one of its contexts. Only a browser takes `options`. */
export async function newTab(
  parent: Pick<Browser, 'newPage'>,
  options: BrowserContextOptions = {},
  timeoutMs = 60_000,
): Promise<Page> {
  for (let attempt = 1; attempt <= attemptsMax; attempt++) {
    const tab = await within(parent.newPage(options), timeoutMs);
    if (tab !== undefined) return tab;
    console.error(`Chromium has not opened a tab within ${timeoutMs} ms (attempt ${attempt} of ${attemptsMax})`);
  }
  throw new Error(`Chromium has not opened a tab in ${attemptsMax} attempts`);
}
