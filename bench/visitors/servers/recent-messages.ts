/** The newest messages of each room, which the two servers in Node keep in memory. */
import { recentCount } from '../messages.ts';

export class RecentMessages {
  readonly #byRoom = new Map<string, string[]>();

  of(room: string): string[] {
    return this.#byRoom.get(room) ?? [];
  }

  add(room: string, message: string): void {
    const messages = this.of(room);
    messages.push(message);
    if (messages.length > recentCount) messages.shift();
    this.#byRoom.set(room, messages);
  }
}
