/** Ranks the manual's sections for a question in everyday words. test/docs/manual.test.ts has the questions that it must answer. */
import MiniSearch, { type Query } from 'minisearch';
import { stemmer } from 'stemmer';
import { definitionsOf } from './definitions.ts';

/** One section, as scripts/build-manual.ts writes it. */
export interface SearchEntry {
  /** Relative to the manual's root. */
  readonly url: string;
  readonly page: string;
  readonly heading: string;
  /** Readers' own words for the section, from scripts/manual-terms.ts. */
  readonly terms: string;
  /** The labels of the links that lead to the section. */
  readonly labels: string;
  /** The page's line in the index. */
  readonly summary: string;
  readonly passages: readonly string[];
  readonly codeBlocks: readonly string[];
}

export interface SearchResult extends SearchEntry {
  readonly excerpt: string;
}

const termsMax = 20;
const candidatesMax = 50;
const resultsMax = 10;
const resultsPerPageMax = 2;
const definitionsMax = 3;
const excerptLength = 150;

const stopWords = new Set(
  `a about an and any are as at be but by can could did do does for from get has have how i if in into is it its me my need of
  on or our s should so t that the their them then there this to use want was we what when where which who why will with would
  you your gets getting many much using`.split(/\s+/),
);

/** Each row has words that users type, and then the manual's term for them. Either matches. */
const synonyms = new Map(
  [
    'message event: record',
    'task: job',
    'cron recurring periodic night nightly daily hourly: schedule',
    'slow: lag',
    'faster: fastest',
    'kept: retention',
    'delete remove wipe gdpr: erase',
    'ssl https: tls',
    'cert: certificate',
    'k8s: kubernetes',
    'postgres: postgresql',
    'auth: authentication',
    'config configure: setting',
    'publish: produce',
    'subscribe: consume',
    'dlq: dead',
    'later: delay',
    'fail: failure',
    'spreadsheet excel: csv',
  ].flatMap((row) => {
    const [words = '', term = ''] = row.split(': ');
    return words.split(' ').map((word) => [stemmer(word), stemmer(term)] as const);
  }),
);

/** The start of a guide ranks highest, and the pages for contributors and the changelog lowest. */
function weightOf(url: string): number {
  if (/^(internals\/|repository\/|benchmarks)/.test(url)) return 0.3;
  if (url.startsWith('reference/')) return 0.8;
  return url.includes('#') ? 1 : 1.3;
}

function shortened(text: string): string {
  return text.length > excerptLength ? `${text.slice(0, excerptLength).replace(/ \S*$/, '')}…` : text;
}

export class ManualSearch {
  readonly #entries: readonly SearchEntry[];
  readonly #index: MiniSearch;
  readonly #stems = new Map<string, string>();

  constructor(entries: readonly SearchEntry[]) {
    this.#entries = entries;
    this.#index = new MiniSearch({
      fields: ['page', 'heading', 'terms', 'labels', 'summary', 'text'],
      tokenize: (text) => this.#termsOf(text),
      searchOptions: {
        // Queries are made of terms, which must not be stemmed twice.
        tokenize: (term) => [term],
        boost: { heading: 2, terms: 2, summary: 0.5 },
        boostDocument: (id: number) => weightOf((entries[id] as SearchEntry).url),
      },
    });
    this.#index.addAll(
      entries.map((entry, id) => ({ ...entry, id, text: [...entry.passages, ...entry.codeBlocks].join(' ') })),
    );
  }

  search(question: string): SearchResult[] {
    const definitions = definitionsOf(question, this.#entries)
      .slice(0, definitionsMax)
      .map(({ entry, row }) => ({ ...entry, excerpt: shortened(row) }));
    const others = this.#rank(question).filter(({ url }) => !definitions.some((each) => each.url === url));
    return [...definitions, ...others].slice(0, resultsMax);
  }

  #rank(question: string): SearchResult[] {
    const terms = this.#termsOf(question).slice(0, termsMax);
    const matches = this.#index.search({ queries: terms.map((term) => this.#queryOf(term)) });
    const candidates = matches.slice(0, candidatesMax).map((match) => {
      const entry = this.#entries[match.id] as SearchEntry;
      return { entry, matched: match.terms, score: match.score * (1 + this.#phraseShare(entry, terms)) };
    });
    candidates.sort((left, right) => right.score - left.score);
    const byPage = Map.groupBy(candidates, ({ entry }) => entry.url.replace(/#.*/, ''));
    const shown = new Set([...byPage.values()].flatMap((all) => all.slice(0, resultsPerPageMax)));
    return candidates
      .filter((candidate) => shown.has(candidate))
      .slice(0, resultsMax)
      .map(({ entry, matched }) => ({ ...entry, excerpt: this.#excerptOf(entry.passages, matched) }));
  }

  #queryOf(term: string): Query {
    const synonym = synonyms.get(term);
    const queries = synonym === undefined ? [term] : [term, synonym];
    const count = this.#index.search({ queries }).length;
    // A word that the manual lacks is probably unfinished or misspelled.
    if (count === 0) return { queries, prefix: true, fuzzy: 0.2 };
    // BM25 judges rarity within each field, so a common word such as "error" would count as rare in a heading.
    const rarity = Math.log(1 + this.#entries.length / count);
    return { queries, boostTerm: () => rarity };
  }

  /** The share of the question's neighboring terms that are also neighbors in the section, from 0 to 1. */
  #phraseShare(entry: SearchEntry, terms: readonly string[]): number {
    const section = ` ${this.#termsOf([entry.heading, entry.terms, ...entry.passages].join(' ')).join(' ')} `;
    const pairs = terms.slice(1).map((term, index) => ` ${terms[index]} ${term} `);
    return pairs.filter((pair) => section.includes(pair)).length / Math.max(1, pairs.length);
  }

  /** Starts at the sentence that has the most of the terms, and ends with its passage at the latest. */
  #excerptOf(passages: readonly string[], terms: readonly string[]): string {
    const starts = passages.flatMap((passage) => {
      const sentences = passage.split(/(?<=\.) /);
      return sentences.map((_, index) => sentences.slice(index));
    });
    const scores = starts.map(([sentence = '']) => {
      const found = this.#termsOf(sentence);
      return terms.filter((term) => found.includes(term)).length;
    });
    return shortened(starts[scores.indexOf(Math.max(...scores))]?.join(' ') ?? '');
  }

  #termsOf(text: string): string[] {
    const words = text.toLowerCase().match(/[\p{L}\p{N}]+/gu) ?? [];
    return words.filter((word) => !stopWords.has(word)).map((word) => this.#stemOf(word));
  }

  #stemOf(word: string): string {
    const stem = this.#stems.get(word) ?? stemmer(word);
    this.#stems.set(word, stem);
    return stem;
  }
}
