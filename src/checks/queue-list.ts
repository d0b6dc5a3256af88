import { andMore } from '../text/first-few.ts';
import { isShortLived, type ListedQueue, queueName } from './finding.ts';

/**
 * Names the first queues and counts the rest: `orders in shop, delay.*.task in shop (44 queues) and 2 more`. Lasting
 * queues come first, and a family of generated names appears once. Takes queues, or the subjects of a finding.
 */
export function joinQueues(queues: readonly ListedQueue[], most = 5): string {
  const families = new Map<unknown, Family>();
  for (const queue of queues) {
    const { vhost, name = '' } = queue;
    const generated = name.search(generatedPart);
    const rank = (isShortLived(queue) ? 2 : 0) + (generated < 0 ? 0 : 1);
    const key = generated < 0 ? queue : JSON.stringify([vhost, rank, wordsOf(name.slice(0, generated))[0]]);
    if (families.get(key)?.names.push(name) === undefined) families.set(key, { vhost, rank, names: [name] });
  }
  const shown = [...families.values()].sort((one, other) => one.rank - other.rank).slice(0, most);
  const named = shown.reduce((sum, { names }) => sum + names.length, 0);
  return [shown.map(familyText).join(', '), ...andMore(queues.length - named)].join(' ');
}

/** The generated names of one virtual host that begin with the same word, or a single other name. */
interface Family {
  readonly vhost: string | undefined;
  readonly rank: number;
  readonly names: string[];
}

/** A number such as a process id or a delay, a hexadecimal id, or the part of a name that the server chose. */
const generatedPart = /(?<=^amq\.gen-).|(?=[a-f]{0,7}\d)[\da-f]{8}|\d{3}/i;

export const isGeneratedName = (name: string): boolean => generatedPart.test(name);

const wordsOf = (name: string): readonly string[] => name.match(/[\p{L}\p{N}]+|[^\p{L}\p{N}]/gu) ?? [];

/** Two names are as short as their pattern, and say more. */
function familyText({ vhost, names }: Family): string {
  if (names.length < 3) return names.map((name) => queueName(vhost, name)).join(', ');
  const all = names.map(wordsOf);
  const start = sharedStart(all);
  const end = sharedStart(all.map((words) => words.slice(start.length).reverse())).toReversed();
  return `${queueName(vhost, [...start, '*', ...end].join(''))} (${names.length} queues)`;
}

function sharedStart([first = [], ...others]: readonly (readonly string[])[]): readonly string[] {
  const differs = first.findIndex((word, index) => others.some((words) => words[index] !== word));
  return differs < 0 ? first : first.slice(0, differs);
}
