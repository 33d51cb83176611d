/** Installs the Python library for server-sent events. The test runner runs this before the test that uses it. */
import { needsPython, pythonEventReader } from '../../foreign/toolchains.ts';

if (!needsPython.skip) pythonEventReader();
