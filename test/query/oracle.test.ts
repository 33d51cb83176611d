/**
 * Queries over the flights and CSV files of vega-datasets, compared with SQLite. The files reach FleetMQ through
 * `client.load()`, and SQLite through a separate parser and its own conversion of numbers.
 */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { DatabaseSync } from 'node:sqlite';
import { after, before, test } from 'node:test';
import { type Fleet, startFleet } from '@fleetmq/testkit';

const database = new DatabaseSync(':memory:');
// The package does not export its data files.
const readData = (name) => readFileSync(new URL(`../node_modules/vega-datasets/data/${name}`, import.meta.url));

let fleet: Fleet;
before(async () => {
  fleet = await startFleet({ controllers: 1, brokers: 1 });
});
after(() => fleet[Symbol.asyncDispose]());

function createTable(table, names, rows, textColumns = []) {
  const columns = names.map((name) => `"${name}" ${textColumns.includes(name) ? 'TEXT' : 'NUMERIC'}`);
  database.exec(`CREATE TABLE ${table} (${columns})`);
  const insert = database.prepare(`INSERT INTO ${table} VALUES (${names.map(() => '?')})`);
  for (const row of rows) insert.run(...row);
  return fleet.client.admin.topics.create(table, { partitions: 3 });
}

async function loadCsv(table, file, textColumns) {
  const bytes = readData(file);
  // None of these files has a line break inside a field.
  const [names, ...rows] = `${bytes}`
    .trimEnd()
    .split(/\r?\n/)
    .map((line) =>
      [...`${line},`.matchAll(/"((?:[^"]|"")*)",|([^,]*),/g)].map(
        ([, quoted, bare]) => quoted?.replaceAll('""', '"') ?? (bare || null),
      ),
    );
  await createTable(table, names, rows, textColumns);
  const { records } = await fleet.client.load(table, bytes, { format: 'csv', csv: { textColumns } });
  assert.equal(records, rows.length);
}

/** Sums of fractions depend on the order of addition. Everything else must be identical. */
async function assertSame(options, sql) {
  const query = fleet.client.query(options);
  const actual = (await query.toArray()).map(({ values }) => query.columns.map(({ name }) => values[name]));
  const statement = database.prepare(sql);
  statement.setReturnArrays(true);
  const expected = statement.all();
  assert.ok(expected.length > 0, sql);
  if (!sql.includes('ORDER BY')) for (const rows of [actual, expected]) rows.sort((a, b) => (`${a}` < `${b}` ? -1 : 1));
  const tolerant = actual.map((row, y) =>
    row.map((cell, x) => {
      const other = expected[y]?.[x];
      return /^(sum|avg)/.test(query.columns[x].name) && Math.abs(cell - other) < 1e-12 * Math.abs(other)
        ? other
        : cell;
    }),
  );
  assert.deepEqual(tolerant, expected);
  assert.deepEqual([query.stopReason, query.progress.firstFailure], [options.limit ? 'limit' : 'end', undefined]);
}

test('200,000 flights, loaded as NDJSON', async () => {
  const flights = JSON.parse(readData('flights-200k.json'));
  const topic = 'flights';
  await createTable(topic, ['delay', 'distance', 'time'], flights.map(Object.values));
  await fleet.client.load(topic, Buffer.from(flights.map((each) => JSON.stringify(each)).join('\n')), {
    format: 'ndjson',
  });
  await assertSame(
    {
      topic,
      groupBy: ['int(value.time)'],
      select: ['count()', 'sum(value.distance)', 'min(value.delay)', 'max(value.delay)', 'avg(value.delay)'],
    },
    'SELECT CAST(time AS INT), count(), sum(distance), min(delay), max(delay), avg(delay) FROM flights GROUP BY 1 ORDER BY 1',
  );
  await assertSame(
    {
      topic,
      where: 'value.delay > 90 && (value.distance < 500 || value.time >= 22.5)',
      select: ['value.delay', 'value.distance * 2 + 1'],
    },
    'SELECT delay, distance * 2 + 1 FROM flights WHERE delay > 90 AND (distance < 500 OR time >= 22.5)',
  );
});

test('20,000 flights with their own timestamps, compressed', async () => {
  const flights = JSON.parse(readData('flights-20k.json'));
  for (const flight of flights) flight.date = `${flight.date.replaceAll('/', '-').replace(' ', 'T')}:00.000Z`;
  const topic = 'routes';
  await createTable(topic, Object.keys(flights[0]), flights.map(Object.values));
  await fleet.client.admin.topics.configure(topic, { config: { 'retention.ms': '-1' } });
  await fleet.client.producer({ compression: 'lz4' }).send(
    flights.map((each) => ({
      topic,
      key: each.origin,
      value: JSON.stringify(each),
      timestamp: Date.parse(each.date),
    })),
  );
  await assertSame(
    { topic, groupBy: ['key', 'value.destination'], select: ['count()', 'avg(value.delay)'] },
    'SELECT origin, destination, count(), avg(delay) FROM routes GROUP BY 1, 2 ORDER BY 1, 2',
  );
  await assertSame(
    { topic, where: 'key in ["ORD", "DFW"]', windowMs: 86_400_000, groupBy: ['key'], select: ['sum(value.distance)'] },
    `SELECT date(date) || 'T00:00:00.000Z', origin, sum(distance) FROM routes WHERE origin IN ('ORD', 'DFW') GROUP BY 1, 2 ORDER BY 1, 2`,
  );
  await assertSame(
    {
      topic,
      from: new Date('2001-02-01'),
      until: new Date('2001-03-01'),
      newestFirst: true,
      limit: 500,
      select: ['timestamp'],
    },
    `SELECT date FROM routes WHERE date >= '2001-02-01' AND date < '2001-03-01' ORDER BY date DESC LIMIT 500`,
  );
});

test('airports.csv, which has quoted commas and quotes', async () => {
  const topic = 'airports';
  await loadCsv(topic, 'airports.csv', ['iata']);
  await assertSame(
    { topic, select: ['iata', 'name', 'city', 'latitude', 'longitude'].map((name) => `value.${name}`) },
    'SELECT iata, name, city, latitude, longitude FROM airports',
  );
  await assertSame(
    {
      topic,
      where: 'value.name.matches("^[A-M].*Municipal$")',
      groupBy: ['value.state'],
      select: ['min(value.city)', 'max(value.latitude)'],
    },
    `SELECT state, min(city), max(latitude) FROM airports WHERE name GLOB '[A-M]*Municipal' GROUP BY 1 ORDER BY 1`,
  );
});

test('birdstrikes.csv, which has empty cells and spaces in its names', async () => {
  const topic = 'strikes';
  await loadCsv(topic, 'birdstrikes.csv');
  const speed = 'value["Speed IAS in knots"]';
  await assertSame(
    {
      topic,
      groupBy: ['value["Phase of flight"]', 'value["Wildlife Size"]'],
      select: ['count()', `count(${speed})`, `avg(${speed})`, 'sum(value["Cost Total $"])'],
    },
    `SELECT "Phase of flight", "Wildlife Size", count(), count("Speed IAS in knots"), avg("Speed IAS in knots"), sum("Cost Total $")
     FROM strikes GROUP BY 1, 2 ORDER BY 1, 2`,
  );
  await assertSame(
    { topic, groupBy: [speed] },
    'SELECT "Speed IAS in knots", count() FROM strikes GROUP BY 1 ORDER BY 1',
  );
});

test('zipcodes.csv, which has leading zeros', async () => {
  const topic = 'zipcodes';
  await loadCsv(topic, 'zipcodes.csv', ['zip_code']);
  await assertSame(
    {
      topic,
      where: 'value.zip_code.startsWith("0")',
      groupBy: ['value.state'],
      select: ['min(value.zip_code)', 'avg(value.longitude)'],
    },
    `SELECT state, min(zip_code), avg(longitude) FROM zipcodes WHERE zip_code LIKE '0%' GROUP BY 1 ORDER BY 1`,
  );
});

test('seattle-weather.csv, which has fractions', async () => {
  const topic = 'weather';
  await loadCsv(topic, 'seattle-weather.csv');
  await assertSame(
    {
      topic,
      groupBy: ['value.date.substring(0, 7)', 'value.weather'],
      select: ['sum(value.precipitation)', 'max(value.temp_max - value.temp_min)'],
    },
    'SELECT substr(date, 1, 7), weather, sum(precipitation), max(temp_max - temp_min) FROM weather GROUP BY 1, 2 ORDER BY 1, 2',
  );
  await assertSame(
    { topic, where: 'value.wind > 100', select: ['count()', 'sum(value.wind)', 'min(value.wind)'] },
    'SELECT count(), sum(wind), min(wind) FROM weather WHERE wind > 100',
  );
});
