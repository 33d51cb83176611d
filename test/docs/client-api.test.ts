/** docs/reference/client-api.md lists the client's exports, and exactly the methods and getters of its classes. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import * as node from '@fleetmq/client/node';
import * as outbox from '@fleetmq/client/outbox';
import * as tracing from '@fleetmq/client/tracing';
import * as web from '@fleetmq/client/web';
import { namesIn, readPage, tableRows } from './testing/markdown.ts';

const page = readPage('docs/reference/client-api.md');
const sources = 'packages/client/src';

/** Only the client itself and the command call these. */
const internal =
  /^(Admin\.callIdempotent|Consumer\.begin|GroupConsumer\.beginTransaction|LiveStore\.(hasStarted|publish|start)|(Presence|View)\.run|TransactedPosition\.\w+)$/;

/** These are bound to each instance, so no prototype has them. */
const bound = ['LiveStore.subscribe', 'LiveStore.snapshot', 'LiveStore.reload', 'View.loadOlder'];

/** The names in the first column, where `table.get(key)` stands for `get`. */
function listedIn(text: string, heading: string): string[] {
  const calls = tableRows(text, heading).flatMap(([cell]) => namesIn(cell));
  return calls.map((call) => call.replace(/^[\w.]*\.|\(.*/g, ''));
}

/** Classes such as `Table` are exported only as types, so each is loaded from the module that the index names. */
async function exportedMembers(): Promise<string[]> {
  const members: string[] = [];
  for (const [, names, path] of readPage(`${sources}/index.ts`).matchAll(/\{([^}]*)\} from '(.*)'/g)) {
    const source = path.startsWith('.') ? await import(`../../${sources}/${path}`) : node;
    for (const name of names.match(/\w+/g)) {
      const prototype = source[name]?.prototype ?? {};
      const own = Object.getOwnPropertyNames(prototype).filter((key) => !(key in Object.getPrototypeOf(prototype)));
      members.push(...own.map((key) => `${name}.${key}`));
    }
  }
  return members;
}

test('the page has a row or a section for every exported value', () => {
  const listed = listedIn(page, 'Export');
  const exported = Object.keys({ ...node, ...web, ...tracing, ...outbox });
  const missing = exported.filter((name) => !listed.includes(name) && !page.includes(`# ${name}\n`));
  assert.deepEqual(missing, []);
});

test("each class's section lists exactly its public methods and getters", async () => {
  const listed = page.split(/\n#+ /).flatMap((section) => {
    const [name] = section.split('\n');
    return listedIn(section, 'Member').map((member) => `${name}.${member}`);
  });
  const members = (await exportedMembers()).filter((member) => !internal.test(member));
  assert.deepEqual(listed.sort(), [...members, ...bound].sort());
});
