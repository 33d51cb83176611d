/** The built manual: its links and anchors, its search, and its pages in a browser below a path prefix. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { globSync, mkdirSync, mkdtempDisposableSync, readFileSync, writeFileSync } from 'node:fs';
import { createServer, request } from 'node:http';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { conditionCatalogue } from '@fleetmq/shared';
import { startFleet } from '@fleetmq/testkit';
import { findGatewayManual, pageUrl } from '../../apps/cli/src/manual.ts';
import { ManualSearch } from '../../apps/console/src/manual/search.ts';
import { ManualPages } from '../../scripts/manual-pages.ts';
import { searchTerms } from '../../scripts/manual-terms.ts';
import { launchChromium, needsChromium } from '../browser/testing/chromium.ts';
import { ConsoleTab, phone } from '../console/testing/console-tab.ts';
import { pages, readPage, root } from './testing/markdown.ts';

const directory = join(root, 'services/gateway/dist/manual');
const files = new Map(
  globSync('**/*.*', { cwd: directory }).map((path) => [
    path.replaceAll('\\', '/'),
    readFileSync(join(directory, path), 'utf8'),
  ]),
);
const base = 'https://example.com/some/path/';

function exists(url) {
  const [path, anchor] = decodeURI(url.slice(base.length)).split('#');
  return url.startsWith(base) && files.has(path) && (!anchor || files.get(path).includes(` id="${anchor}"`));
}

/** Forwards /mq/ to a gateway, and strips that prefix. */
async function startProxy(gateway) {
  const server = createServer((incoming, outgoing) => {
    if (!incoming.url.startsWith('/mq/')) return void outgoing.writeHead(404).end();
    const { method, headers, url } = incoming;
    const forwarded = request(gateway + url.slice('/mq'.length), { method, headers }, (response) =>
      response.pipe(outgoing.writeHead(response.statusCode, response.headers)),
    );
    incoming.pipe(forwarded.on('error', () => outgoing.destroy()));
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  return Object.assign(server, { url: `http://127.0.0.1:${server.address().port}/mq` });
}

test('it has every page, and every link leads to a file and an anchor below its own path', () => {
  const wanted = pages.filter((page) => page.startsWith('docs/')).map((page) => `${page.slice(5, -3)}.html`);
  assert.deepEqual(
    wanted.filter((page) => !files.has(page)),
    [],
  );
  const broken = [...files]
    .filter(([path]) => path.endsWith('.html'))
    .flatMap(([path, html]) =>
      [...html.matchAll(/ (?:href="(?!https?:|mailto:)|src="|data-entries=")([^"]*)"/g)]
        .filter(([, link]) => !exists(new URL(link, base + path).href))
        .map(([, link]) => `${path}: ${link}`),
    );
  assert.deepEqual(broken, []);
});

test('no page has an anchor twice', () => {
  const repeated = [...files].flatMap(([path, html]) => {
    const ids = path.endsWith('.html') ? html.match(/(?<=<[^<>]* id=")[^"]+/g) : [];
    return ids.filter((id, index) => ids.indexOf(id) !== index).map((id) => `${path}#${id}`);
  });
  assert.deepEqual(repeated, []);
});

test('it has the runbook of every condition and alert', () => {
  const conditions = Object.values(conditionCatalogue).map(({ runbook }) => `operating/runbooks.html#${runbook}`);
  const alerts = readPage('deploy/prometheus/alerts.yml').match(/(?<=runbook_url: .*\}\}\/)[^']+/g);
  assert.deepEqual(
    [...conditions, ...alerts].filter((path) => !exists(base + path)),
    [],
  );
});

test("anchors are GitHub's, HTML is text, and a target that the manual cannot hold is not a link", () => {
  using scratch = mkdtempDisposableSync(join(tmpdir(), 'fleetmq-manual-'));
  mkdirSync(join(scratch.path, 'docs'));
  writeFileSync(join(scratch.path, 'docs/README.md'), '# Index');
  writeFileSync(join(scratch.path, 'a b.yml'), 'key: <value>');
  const lines = [
    "\ufeff# The `a.b_c<T>` option's [café](docs) & more",
    '## Twice\r\n## Twice',
    '```html\n<script>alert(1)</script>\n```\n```"><img\n<img src=x>\n```',
    '<script>alert(1)</script><!-- hidden -->',
    'Press <kbd><img/src=x onerror=alert(1) </kbd>',
    '[gone](gone.md) [up](../) [code](javascript:alert(1)) ![remote](https://example.com/a.png) [file](a%20b.yml#L1)',
  ];
  writeFileSync(join(scratch.path, 'README.md'), lines.join('\r\n\r\n'));
  const [{ html }, , file] = new ManualPages(scratch.path).pages;
  assert.deepEqual(html.match(/(?<= id=")[^"]+/g), ['the-ab_ct-options-café--more', 'twice', 'twice-1']);
  assert.deepEqual(html.match(/(?<=href=")[^#"]+/g), ['README.html', 'repository/a%20b.yml.html']);
  assert.doesNotMatch(html, /<script|<img|<kbd|hidden/);
  assert.match(html, /gone up code remote/);
  assert.match(file.html, /download="a b.yml".*<span class="hljs-attr">key:<.*&lt;value&gt;/s);
});

/** Each question has the pages or sections that answer it, of which one must be among the first three results. */
const questions = {
  'how do I retry a failed job': 'using/queues',
  'disk is full': 'operating/runbooks#free-disk-space',
  "delete a user's data": 'using/erasing',
  'run behind nginx': 'operating/deployment#behind-a-reverse-proxy',
  "reset a consumer group's offsets": 'using/consuming#managing-groups',
  'cron job': 'using/queues#schedules',
  'restore from backup': 'operating/backup',
  'upgrade without downtime': 'operating/upgrades',
  'CORS error': 'operating/browser-access reference/settings#network',
  'exactly once': 'using/transactions using/concepts#choosing-delivery-semantics',
  'how do I run it on Kubernetes': 'operating/containers#kubernetes',
  'renew an expiring certificate': 'operating/tls#renewing-certificates',
  'run a job later': 'using/queues',
  'is it faster than Kafka': 'index#performance benchmarks',
  'move from Kafka': 'using/coming-from-kafka',
  'how much memory does it need': 'operating/deployment#memory',
  'send a message to a topic': 'using/producing',
  'give a user permission to read a topic': 'reference/permissions',
  'what does NOT_LEADER mean': 'reference/errors',
  'set up Prometheus alerts': 'operating/monitoring',
  'how do I stop duplicate jobs': 'using/queues',
  'how do I install it': 'install',
  'run a job every night': 'using/queues#schedules',
  'graceful shutdown of a worker': 'using/queues#running-workers',
  'why is my consumer slow': 'operating/runbooks#a-group-is-lagging operating/monitoring#consumer-lag',
  'visibility timeout': 'using/queues#running-workers',
  'add more partitions to a topic': 'using/concepts#how-many-partitions',
  'rotate API keys': 'using/authentication#rotating-a-password',
  'go from one server to three': 'operating/deployment#from-one-server-to-three',
  "only let a user subscribe to their own clinic's updates": 'using/browsers',
  'avoid sending the same email twice': 'using/queues#duplicates-and-debouncing',
  'limit how many jobs run at the same time': 'using/queues#rate-limits using/queues#running-workers',
  concurrency: 'using/queues#running-workers reference/client/queues#workoptions',
  'missing required header': 'reference/rpcs',
  kuberntes: 'operating/containers',
  promet: 'operating/monitoring',
};

const entries = JSON.parse([...files].find(([path]) => path.endsWith('.json'))[1]);
const manual = new ManualSearch(entries);

test("a section is also indexed by readers' words and by the labels of links to it", () => {
  const byUrl = new Map(entries.map((entry) => [entry.url.replace('.html', ''), entry]));
  assert.deepEqual(
    Object.keys(searchTerms).filter((url) => !byUrl.get(url)?.terms),
    [],
  );
  assert.match(byUrl.get('using/queues#running-workers').labels, /close workers on SIGTERM/);
});

test('search finds words in code, but excerpts only prose', () => {
  const [result] = manual.search('renderInvoice');
  assert.equal(result.url, 'using/queues.html#failures');
  assert.doesNotMatch(result.excerpt, /renderInvoice/);
});

test('an excerpt of a table is one row', () => {
  const result = manual.search('reflection.enabled').find(({ page }) => page === 'Server settings');
  assert.match(result.excerpt, /^reflection.enabled · gateway · true ·[ ·]+[^·]+$/);
});

test('a name finds its definition first', () => {
  const homes = {
    'retention.ms': 'topic-settings',
    'min.insync.replicas': 'topic-settings',
    'memory.limit-bytes': 'settings#node',
    fleetmq_queue_jobs: 'metrics#brokers',
    LIMIT_EXCEEDED: 'errors',
    '--keep-dead': 'commands#queue-create',
    keepDeadMs: 'client/queue-admin',
    max_jobs: 'rpcs/message#workrequest',
    maxJobs: 'rpcs/message#workrequest',
  };
  const missed = Object.entries(homes).flatMap(([name, home]) => {
    const [{ url }] = manual.search(name);
    return url.replace('.html', '').startsWith(`reference/${home}`) ? [] : [`${name}: ${url}`];
  });
  assert.deepEqual(missed, []);
});

test('search answers everyday questions', () => {
  const missed = Object.entries(questions).flatMap(([question, answers]) => {
    const results = manual.search(question).slice(0, 3);
    const found = results.map(({ url }) => url.replace('.html', ''));
    const isAnswer = (url) => answers.split(' ').some((answer) => url === answer || url.startsWith(`${answer}#`));
    return found.some(isAnswer) ? [] : [`${question}: ${found}`];
  });
  assert.deepEqual(missed, []);
  for (const question of ['', 'how do I', '(*', 'zzzzqqqq']) assert.deepEqual(manual.search(question), []);
});

test('behind a proxy that adds a prefix', async (t) => {
  await using fleet = await startFleet({ controllers: 1, brokers: 1 });
  await using proxy = await startProxy(fleet.url);

  await t.test('the command links to a gateway that has the manual, and otherwise to its own copy', async () => {
    const runbook = 'docs/operating/runbooks.md#free-disk-space';
    const linkAt = async (...urls) => pageUrl(runbook, await findGatewayManual(urls, undefined, t.signal));
    const without = proxy.url.replace('/mq', '');
    const page = 'operating/runbooks.html#free-disk-space';
    assert.equal(await linkAt(without, `${proxy.url}/`), `${proxy.url}/docs/${page}`);
    assert.equal(await linkAt(new URL(fleet.url).host), `${fleet.url}/docs/${page}`);
    assert.match(await linkAt(without), /^file:.*\/manual\/operating\/runbooks.html#free-disk-space$/);
    assert.equal(pageUrl('docs/later-release'), 'docs/later-release');
  });

  await t.test('code can be copied and is not clipped', needsChromium, async () => {
    await using browser = await launchChromium();
    const tab = await ConsoleTab.open(browser, proxy.url);
    const { page } = tab;
    await page.goto(`${proxy.url}/docs/start/events.html`);
    const selected = await page.locator('pre', { hasText: 'Ada ordered tea' }).evaluate((block) => {
      getSelection().selectAllChildren(block);
      return getSelection().toString();
    });
    assert.equal(selected.trim(), 'node order.mjs Ada tea\nnode order.mjs Ada latte');

    await page.goto(`${proxy.url}/docs/`);
    const overflows = await page.$$eval('pre', (blocks) => blocks.map((each) => each.scrollWidth - each.clientWidth));
    assert.deepEqual(new Set(overflows), new Set([0]));
    await tab.audit();
  });

  await t.test('a reader finds a section with the keyboard, in both themes and on a phone', needsChromium, async () => {
    await using browser = await launchChromium();
    const tab = await ConsoleTab.open(browser, proxy.url);
    const { page } = tab;
    const requested = [];
    page.on('request', (each) => requested.push(each.url()));
    await page.goto(`${proxy.url}/docs`);
    await page.getByRole('navigation').getByRole('link', { name: 'Concepts' }).click();
    await page.waitForURL('**/concepts.html');
    await page.keyboard.press('/');
    await page.keyboard.insertText('cron job');
    await tab.sees('Queues › Schedules');
    await tab.audit();
    await page.keyboard.press('ArrowDown');
    await page.keyboard.press('Enter');
    await page.waitForURL(`${proxy.url}/docs/using/queues.html#schedules`);

    await page.setViewportSize(phone);
    await tab.click('Switch the theme');
    assert.equal(await page.evaluate(() => document.documentElement.style.colorScheme), 'dark');
    await tab.audit();
    assert.deepEqual(
      requested.filter((url) => !url.startsWith(`${proxy.url}/docs`)),
      [],
    );
  });
});
