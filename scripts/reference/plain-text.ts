/** Turns text that was written for a terminal or for Prometheus into Markdown. */
import { withRelativeLinks } from './markdown.ts';

const codeSpanOrLinkTarget = /(`[^`]*`|\]\([^)]*\))/;

/** Flags, variables, and names that have an underscore or a dot between lowercase letters. */
const literal = /(?<![\w/.-])(--[a-z][\w.-]*\w|-[a-zA-Z]\b|\$?\w*_\w+|[a-z]+(?:\.[a-z][\w-]+)+(?:=[\w-]+)?(?![\w/]))/g;

/** Existing code spans and links stay, and a link to a path such as docs/using/queues.md gets relative to docs/reference. */
export function markdownOf(text: string): string {
  const parts = text.split(codeSpanOrLinkTarget);
  return parts.map((part, index) => (index % 2 === 0 ? formatProse(part) : withRelativeLinks(part))).join('');
}

function formatProse(text: string): string {
  return text.replace(/[\\*<]/g, '\\$&').replace(literal, '`$1`');
}
