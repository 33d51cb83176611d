/**
 * `node in-jsdom.ts BUNDLE` runs a CommonJS bundle as a test runner's jsdom environment would: the globals are those of
 * a window, in another realm than Node's own modules.
 */
import { readFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { resolve } from 'node:path';
import { runInContext } from 'node:vm';
import { JSDOM } from 'jsdom';

const bundle = resolve(process.argv[2]);
const dom = new JSDOM('', { runScripts: 'outside-only' });
Object.assign(dom.window, { Buffer, console, process, require: createRequire(bundle), __filename: bundle });
runInContext(readFileSync(bundle, 'utf8'), dom.getInternalVMContext(), { filename: bundle });
