/** Decides whether a comment states a default or a limit, in its own words or by referring to another field. */
import { comments } from './comments.ts';

const direct = new RegExp(
  [
    String.raw`\bdefaults?\b(?! quota)`,
    String.raw`\b(maximum|minimum|range):|\bthe (maximum|minimum|limit) is\b`,
    String.raw`\b(at most|at least|up to|above|more than|between) (\d|an hour)`,
    String.raw`\d( \w+)? to \d`,
    String.raw`\bsame (limits?|maximum|minimum|range)\b|\blimited (like|as)\b|\bthe limits of\b`,
  ].join('|'),
  'i',
);

/** Matches "See Message.field", "like field", and "as in Message", which means that message's field of the same name. */
const reference = /\b(?:see|like|as (?:in|for)|same(?: \w+)* as) (?:an? )?(\w+(?:\.\w+)?)/gi;

/** `text` is the comment of `field`, or a part of it. */
export function statesLimit(field: string, text: string): boolean {
  return direct.test(text) || referredComments(field, text).some((comment) => direct.test(comment));
}

function referredComments(field: string, text: string): string[] {
  const [, prefix = '', message, name] = /^(v1\.)?(.+)\.(\w+)$/.exec(field);
  return [...text.matchAll(reference)]
    .flatMap(([, target]) => [target, `${target}.${name}`, `${target}Request.${name}`, `${message}.${target}`])
    .flatMap((target) => comments.get(prefix + target) ?? comments.get(target) ?? []);
}
