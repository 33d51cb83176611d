/**
 * Starts Chromium or a stock Firefox with Puppeteer. Playwright needs its own build of Firefox, and its WebDriver BiDi mode sends
 * commands that Firefox ESR lacks. Set FIREFOX if that is not in the usual place.
 */
import { existsSync } from 'node:fs';
import { type Browser, launch } from 'puppeteer-core';
import { chromiumArgs, chromiumPath } from '../../browser/testing/chromium.ts';

const firefoxPath = [process.env['FIREFOX'], '/usr/bin/firefox-esr'].find(
  (path) => path !== undefined && existsSync(path),
);

/** Test options that skip the test if there is no Firefox. */
export const needsFirefox = { skip: firefoxPath === undefined && 'Firefox is not installed' };

/** The browser finds `host` at 127.0.0.1, and accepts any certificate. */
export function launchBrowser(name: 'chromium' | 'firefox', host: string): Promise<Browser> {
  const shared = { acceptInsecureCerts: true, networkEnabled: false, timeout: 120_000 };
  if (name === 'firefox') {
    const extraPrefsFirefox = { 'network.dns.localDomains': host };
    return launch({ ...shared, browser: 'firefox', executablePath: firefoxPath, extraPrefsFirefox });
  }
  const args = [...chromiumArgs, '--no-sandbox', `--host-resolver-rules=MAP ${host} 127.0.0.1`];
  const headless = chromiumPath.endsWith('shell') ? 'shell' : true;
  return launch({ ...shared, executablePath: chromiumPath, headless, args });
}
