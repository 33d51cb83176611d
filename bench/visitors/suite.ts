/** The `visitors` suite: many end users on one secured server. It is published separately, so `--suite all` leaves it out. */
import type { Suite } from '../suite.ts';
import { measureFeed } from './feeds.ts';
import { measureTable } from './table.ts';

export const visitorsSuite: Suite = {
  name: 'visitors',
  cases: [
    {
      name: 'by-key',
      method: 'Each of 10,000 visitors follows its own key and a shared one.',
      measure: (options) => measureFeed('keys', options),
    },
    {
      name: 'public-topic',
      method: 'Each of 10,000 visitors subscribes to the whole topic.',
      measure: (options) => measureFeed('public', options),
    },
    { name: 'table', method: 'Each of 1,000 clients opens 10 keys of a million.', measure: measureTable },
  ],
};
