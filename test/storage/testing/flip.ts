import assert from 'node:assert/strict';
import { open, readdir } from 'node:fs/promises';
import { join } from 'node:path';

/** Flips a bit where `text` first appears in one of the broker's logs. */
export async function flip(folder: string, brokerId: number, text: string, topicId = ''): Promise<void> {
  const logs = join(folder, `broker-${brokerId}`, 'partitions');
  const names = (await readdir(logs, { recursive: true })).filter((name) => name.endsWith('.log'));
  for (const name of names.filter((each) => each.startsWith(topicId)).sort()) {
    await using file = await open(join(logs, name), 'r+');
    const bytes = await file.readFile();
    const at = bytes.indexOf(text);
    if (at < 0) continue;
    await file.write(Uint8Array.of((bytes[at] as number) ^ 1), 0, 1, at);
    return;
  }
  assert.fail(`broker ${brokerId} does not have "${text}"`);
}
