/** Finds and starts a headless Chromium. Set CHROMIUM if it is not in one of the usual places. */
import { existsSync } from 'node:fs';
import { type Browser, chromium } from 'playwright-core';

/** The headless shell has no user interface to render, so it takes a fraction of the full browser's CPU time. */
const usualPaths = ['/usr/bin/chromium-headless-shell', '/usr/bin/chromium', '/usr/bin/chromium-browser'];

export const chromiumPath = [process.env['CHROMIUM'], ...usualPaths].find(
  (path) => path !== undefined && existsSync(path),
);

/** Test options that skip the test if there is no Chromium. */
export const needsChromium = { skip: chromiumPath === undefined && 'Chromium is not installed' };

export const chromiumArgs = [
  '--disable-gpu',
  '--disable-quic',
  '--no-first-run',
  '--disable-background-networking',
  '--disable-component-update',
  '--disable-sync',
];

export function launchChromium(): Promise<Browser> {
  return chromium.launch({ executablePath: chromiumPath, headless: true, args: chromiumArgs });
}
