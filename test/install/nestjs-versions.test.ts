import { testNestGuide } from './testing/nest.ts';

testNestGuide(10);
testNestGuide(11);
