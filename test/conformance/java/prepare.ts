/** Downloads Kafka's Java client. The test runner runs this before the tests that use it. */
import { classPathOf, javaSkip } from './java.ts';

if (!javaSkip()) await classPathOf('clients');
