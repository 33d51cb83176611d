import { testNestGuide } from './testing/nest.ts';

testNestGuide(12);
