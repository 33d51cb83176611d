/** What a survey reports as records and markers arrive. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { StreamSurvey } from './stream-survey.ts';

const keyOf = (job: number) => Buffer.from(`q/0:${job}@100/1`);
const chunk = (job: number, offset: number) => ({ key: keyOf(job), value: Buffer.from('x'), headers: [], offset });

test('a stray counts for its queue and for later erasures, until all its chunks are erased or deleted', () => {
  const survey = new StreamSurvey();
  for (const offset of [0, 1]) survey.addRecord(chunk(7, offset));
  assert.deepEqual([survey.findStray('other', 100, 0), survey.findStray('q', 99, 0)], [undefined, undefined]);
  survey.addMarker({ key: keyOf(7), fromOffset: 0, toOffset: 1 });
  assert.equal(survey.findStray('q', 100, 0), 'q/0:7@100/');
  survey.addMarker({ key: keyOf(7), fromOffset: 1, toOffset: 2 });
  assert.equal(survey.findStray('q', 100, 0), undefined);
  survey.addRecord(chunk(8, 4));
  assert.deepEqual([survey.findStray('', 100, 4), survey.findStray('', 100, 5)], ['q/0:8@100/', undefined]);
});

test('strays beyond the limit are still reported', () => {
  const survey = new StreamSurvey();
  for (let job = 0; job < 5_000; job++) survey.addRecord(chunk(job, job));
  for (let job = 0; job < 4_999; job++) survey.addMarker({ key: keyOf(job), fromOffset: 0, toOffset: job + 1 });
  assert.deepEqual([survey.isImprecise, survey.findStray('q', 100, 0)], [true, 'q/0:4999@100/']);
});
