/** Adds the search and the console's theme switch to a page of the manual, which is readable without them. */
import { toggleTheme } from '../state/page.ts';
import { ManualSearch, type SearchResult } from './search.ts';

const find = <Found extends HTMLElement>(selector: string): Found => document.querySelector(selector) as Found;
const box = find('search');
const input = find<HTMLInputElement>('search input');
const status = find('search [role=status]');
const list = find('search ol');
const themeButton = find('header button');
const manualRoot = find<HTMLAnchorElement>('.brand').href;

let loading: Promise<ManualSearch> | undefined;

/** The sections are downloaded and indexed only once the reader starts to search. */
async function showResults(): Promise<void> {
  if (loading === undefined) status.textContent = 'Loading…';
  loading ??= fetch(box.dataset['entries'] as string).then(async (response) => new ManualSearch(await response.json()));
  const manual = await loading.catch(() => undefined);
  if (manual === undefined) {
    loading = undefined;
    status.textContent =
      location.protocol === 'file:'
        ? 'Search needs a web server. Open /docs/ on a gateway.'
        : 'The search could not be loaded. Reload the page to try again.';
    return;
  }
  const results = manual.search(input.value);
  list.replaceChildren(...results.map(itemOf));
  if (input.value.trim() === '') status.textContent = '';
  else status.textContent = results.length === 0 ? 'Nothing matches. Try other words.' : 'Best matches';
}

function itemOf({ url, page, heading, excerpt }: SearchResult): HTMLElement {
  const create = (tag: string, ...children: (Node | string)[]): HTMLElement => {
    const element = document.createElement(tag);
    element.append(...children);
    return element;
  };
  const title = create('strong', page === heading ? page : `${page} › ${heading}`);
  const link = create('a', title, create('span', excerpt));
  link.setAttribute('href', new URL(url, manualRoot).href);
  return create('li', link);
}

function closeResults(): void {
  find('main').focus({ preventScroll: true });
}

function handleSearchKey(event: KeyboardEvent): void {
  const stops = [input, ...list.querySelectorAll('a')];
  const position = stops.indexOf(event.target as HTMLAnchorElement);
  if (event.key === 'ArrowDown') stops[position + 1]?.focus();
  else if (event.key === 'ArrowUp') stops[position - 1]?.focus();
  else if (event.key === 'Escape') closeResults();
  else if (event.key === 'Enter' && position === 0) void showResults().then(() => list.querySelector('a')?.click());
  else return;
  event.preventDefault();
}

input.addEventListener('focus', showResults);
input.addEventListener('input', showResults);
box.addEventListener('keydown', handleSearchKey);
list.addEventListener('click', closeResults);
document.addEventListener('keydown', (event) => {
  if (event.key !== '/' || event.target === input || event.ctrlKey || event.metaKey) return;
  event.preventDefault();
  input.focus();
  input.select();
});
themeButton.addEventListener('click', toggleTheme);
box.hidden = false;
themeButton.hidden = false;
