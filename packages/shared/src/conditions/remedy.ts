/** Completes the quoted commands of a remedy with the name of the condition's subject, so that they can be pasted. */
import { shellWord } from '../text/shell-word.ts';

/** The words that stand for a subject, by its type. A queue is a topic too. */
const placeholders: Readonly<Record<string, readonly string[]>> = {
  topic: ['TOPIC'],
  queue: ['QUEUE', 'TOPIC'],
  group: ['GROUP'],
  transaction: ['ID'],
  broker: ['ID'],
  controller: ['ID'],
};

/** A placeholder for anything but the subject stays as it is. */
export function nameSubject(remedy: string, subject: string): string {
  const [type = ''] = subject.split(' ', 1);
  const name = subject.slice(type.length + 1);
  return remedy.replace(/(?<=")fleetmq [^"]+(?=")/g, (command) => {
    const words = command.split(' ');
    const index = words.findIndex((word) => placeholders[type]?.includes(word));
    if (index < 0) return command;
    // An argument that starts with a hyphen would be read as an option, unless it is the value of one.
    const looksLikeOption = name.startsWith('-') && !words[index - 1]?.startsWith('-');
    if (looksLikeOption) return [...words.filter((_, at) => at !== index), '--', shellWord(name)].join(' ');
    words[index] = shellWord(name);
    return words.join(' ');
  });
}
