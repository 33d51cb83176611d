/** Splits a TSDoc comment into its description and the block tags that the reference shows. It leaves the Markdown as it is. */

export interface Tsdoc {
  /** The description, split at blank lines. */
  readonly paragraphs: readonly string[];
  readonly throws: readonly string[];
  /** The code of each `@example`. */
  readonly examples: readonly string[];
  /** Pages of the manual, each as its path in the repository with an optional anchor. */
  readonly see: readonly string[];
  readonly isInternal: boolean;
}

const knownTags = ['throws', 'example', 'see', 'internal'];

/** Takes the comment with its delimiters. Throws for a tag that the reference would drop. */
export function parseTsdoc(comment: string): Tsdoc {
  const inner = comment.replace(/^\/\*\*|\*\/$/g, '');
  const text = inner.replace(/^[ \t]*\* ?/gm, '').trim();
  const [description = '', ...blocks] = `\n${text}`.split(/\n@(?=\w)/);
  const tags = blocks.map((block) => {
    const [name = ''] = block.split(/\s/, 1);
    if (!knownTags.includes(name)) throw new Error(`the reference cannot show the tag @${name} in ${comment}`);
    return { name, body: block.slice(name.length).trim() };
  });
  const bodiesOf = (wanted: string) => tags.filter(({ name }) => name === wanted).map(({ body }) => body);
  const paragraphs = description.trim().split(/\n\n+/);
  return {
    paragraphs: paragraphs.filter((paragraph) => paragraph !== ''),
    throws: bodiesOf('throws'),
    examples: bodiesOf('example'),
    see: bodiesOf('see'),
    isInternal: bodiesOf('internal').length > 0,
  };
}
