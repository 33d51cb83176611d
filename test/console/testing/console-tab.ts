/** A browser tab with the console, which finds things as a user does: by their role and name. */
import assert from 'node:assert/strict';
import { readFile } from 'node:fs/promises';
import { waitFor } from '@fleetmq/shared/testing/wait';
import axe from 'axe-core';
import type { Browser, BrowserContextOptions, Locator, Page } from 'playwright-core';
import { newTab } from '../../browser/testing/new-tab.ts';

const laptop = { width: 1360, height: 850 };
export const phone = { width: 390, height: 800 };
const timeoutMs = 120_000;

export class ConsoleTab {
  readonly page: Page;
  readonly #url: string;
  /** Uncaught errors, and anything that the Content-Security-Policy has blocked. */
  readonly #problems: string[] = [];
  /** The queries and event feeds that are open. */
  readonly streams = new Set();

  static async open(browser: Browser, url: string, options: BrowserContextOptions = {}): Promise<ConsoleTab> {
    const context = await browser.newContext({
      viewport: laptop,
      timezoneId: 'UTC',
      reducedMotion: 'reduce',
      permissions: ['clipboard-read', 'clipboard-write'],
      ...options,
    });
    context.setDefaultTimeout(timeoutMs);
    return new ConsoleTab(await newTab(context), url);
  }

  constructor(page: Page, url: string) {
    this.page = page;
    this.#url = url;
    page.on('pageerror', (error) => this.#problems.push(String(error.stack)));
    page.on('console', (message) => {
      if (/Content.Security.Policy|Trusted/i.test(message.text())) this.#problems.push(message.text());
    });
    page.on(
      'request',
      (request) => /StreamingService\/(OpenQuery|Subscribe)$/.test(request.url()) && this.streams.add(request),
    );
    for (const end of ['requestfinished', 'requestfailed']) page.on(end, (request) => this.streams.delete(request));
  }

  /** Opens another tab of the same browser. */
  async openAnother(): Promise<ConsoleTab> {
    return new ConsoleTab(await newTab(this.page.context()), this.#url);
  }

  async go(route: string): Promise<void> {
    await this.page.goto(`${this.#url}/#/${route}`);
  }

  /** The topmost dialog, or else the page. */
  get #scope(): Locator {
    return this.page.locator('body, dialog[open]').last();
  }

  click(name: string | RegExp, role = 'button'): Promise<void> {
    return this.#scope.getByRole(role, { name, exact: true }).click();
  }

  field(label: string): Locator {
    return this.#scope.getByLabel(label, { exact: true });
  }

  /** Fills in fields by their labels. A list selects the option with that title. */
  async fill(values: Record<string, string | [string]>): Promise<void> {
    for (const [label, value] of Object.entries(values)) {
      if (Array.isArray(value)) await this.field(label).selectOption({ label: value[0] });
      else await this.field(label).fill(value);
    }
  }

  /** Clicks a dialog's button, and waits for the message that reports the outcome. */
  async submit(button: string, outcome: string | RegExp): Promise<void> {
    await this.click(button);
    await this.sees(outcome);
  }

  async sees(text: string | RegExp): Promise<void> {
    try {
      await this.page.getByText(text).filter({ visible: true }).first().waitFor();
    } catch (cause) {
      throw new Error(
        `"${text}" is not on the page:\n${await this.page.locator('body').ariaSnapshot()}\n${this.#problems}`,
        {
          cause,
        },
      );
    }
  }

  /** The text of the rendered cells of a table. */
  rows(table: string): Promise<string[][]> {
    return this.page
      .locator(`section[aria-label="${table}"] tbody tr`)
      .evaluateAll((rows) => rows.map((row) => [...row.cells].map((cell) => cell.textContent)));
  }

  /** Waits until a table's rows, reduced by `pick`, equal `expected`. */
  async seesRows(table: string, pick: (rows: string[][]) => unknown, expected: unknown): Promise<void> {
    const check = async () => assert.deepEqual(pick(await this.rows(table)), expected) ?? true;
    await waitFor(`the table ${table}`, check, { retryErrors: true, timeoutMs, intervalMs: 100 }).catch(check);
  }

  /** The text of a table's cells that do not fit their column. */
  clippedCells(table: string): Promise<string[]> {
    return this.page
      .locator(`section[aria-label="${table}"] td`)
      .evaluateAll((cells) =>
        cells.filter((cell) => cell.scrollWidth > cell.clientWidth).map((cell) => cell.textContent),
      );
  }

  async download(button: string): Promise<string> {
    const [download] = await Promise.all([this.page.waitForEvent('download'), this.click(button)]);
    return readFile(await download.path(), 'utf8');
  }

  chooseFile(name: string, content: string | Buffer): Promise<void> {
    return this.field('File').setInputFiles({ name, mimeType: 'text/plain', buffer: Buffer.from(content) });
  }

  /** Clicks a copy button, and returns what it has copied. */
  async copy(label: string): Promise<string> {
    const button = this.#scope.getByRole('button', { name: `Copy ${label}`, exact: true });
    const status = button.locator('..').getByRole('status');
    await waitFor('an earlier confirmation to disappear', async () => (await status.textContent()) === '');
    // The confirmation disappears again, so the page itself watches for it.
    const seen = await status.evaluateHandle((element) => {
      const texts = [];
      const changes = { childList: true, characterData: true, subtree: true };
      new MutationObserver(() => texts.push(element.textContent)).observe(element, changes);
      return texts;
    });
    await button.click();
    await waitFor(`the confirmation of copying ${label}`, () => seen.evaluate((texts) => texts.includes('Copied')));
    return this.page.evaluate(() => navigator.clipboard.readText());
  }

  /** Waits until a button is disabled, and returns the reason that its tooltip gives. */
  whyDisabled(name: string): Promise<string | null> {
    return this.#scope.getByRole('button', { name, exact: true, disabled: true }).getAttribute('title');
  }

  /** A headless browser shows every tab, so this tells the page what a real one would. */
  setHidden(isHidden: boolean): Promise<void> {
    return this.page.evaluate((value) => {
      Object.defineProperty(document, 'hidden', { value, configurable: true });
      document.dispatchEvent(new Event('visibilitychange'));
    }, isHidden);
  }

  /** Fails if axe finds a serious violation, if the page scrolls sideways, or if there has been an error. */
  async audit(): Promise<void> {
    if (!(await this.page.evaluate(() => 'axe' in window))) await this.page.evaluate(axe.source);
    const { violations } = await this.page.evaluate(() =>
      window.axe.run({ resultTypes: ['violations'], preload: false }),
    );
    const serious = violations.filter(({ impact }) => impact === 'serious' || impact === 'critical');
    assert.deepEqual(
      serious.flatMap(({ id, nodes }) => nodes.map((node) => `${id}: ${node.html} ${node.failureSummary}`)),
      [],
    );
    assert.equal(await this.page.evaluate(() => document.documentElement.scrollWidth - innerWidth), 0);
    assert.deepEqual(this.#problems, []);
  }
}

/** Picks some columns of each row, joined by spaces. */
export function columns(...indexes: number[]): (rows: string[][]) => string[] {
  return (rows) => rows.map((row) => indexes.map((index) => row[index]).join(' '));
}
