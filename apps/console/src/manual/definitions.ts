/**
 * Finds the rows of the reference that define a name, such as a setting, a flag, an option, a metric or an error code. Ranking by
 * words cannot do that, because the parts of `retention.ms` occur in hundreds of sections.
 */

interface Section {
  readonly url: string;
  readonly passages: readonly string[];
}

export interface Definition<Entry> {
  readonly entry: Entry;
  readonly row: string;
}

/** In these generated pages, each row of a table defines the names with which it starts. */
const definingPages =
  /^reference\/(client\/|rpcs\/|(alerts|commands|conditions|errors|metrics|settings|topic-settings)\.)/;
const cellSeparator = ' · ';

/** Returns nothing for a question or a plain word. Names that are spelled exactly like the query come first. */
export function definitionsOf<Entry extends Section>(query: string, entries: readonly Entry[]): Definition<Entry>[] {
  const name = query.trim();
  const isName = /^\S+$/.test(name) && /[._-]\w|[a-z][A-Z]/.test(name);
  if (!isName) return [];
  const exact: Definition<Entry>[] = [];
  const similar: Definition<Entry>[] = [];
  for (const entry of entries.filter(({ url }) => definingPages.test(url))) {
    const row = entry.passages.find((passage) => namesIn(passage).some((each) => lettersOf(each) === lettersOf(name)));
    if (row === undefined) continue;
    const list = namesIn(row).includes(name) ? exact : similar;
    list.push({ entry, row });
  }
  return [...exact, ...similar];
}

/** The table of errors starts with their numbers. */
function namesIn(passage: string): string[] {
  if (!passage.includes(cellSeparator)) return [];
  const cell = passage.split(cellSeparator).find((text) => !/^\d+$/.test(text));
  return cell?.match(/(?<![<\w])[\w.-]+/g) ?? [];
}

/** A proto field is also found by its name in JSON, and a counter without the suffix that Prometheus adds. */
function lettersOf(name: string): string {
  return name.toLowerCase().replace(/_total$|[^a-z0-9]/g, '');
}
