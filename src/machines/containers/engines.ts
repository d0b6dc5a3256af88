import type { Container, ContainerEngine } from '../../ssh/container.ts';
import type { Host } from '../../ssh/host.ts';
import { docker } from './docker.ts';
import { kubernetes } from './kubernetes.ts';

const engines: readonly ContainerEngine[] = [docker, kubernetes];

/** Reads an `exec` prefix. Returns undefined if its program belongs to no known engine. */
export function containerOf(prefix: readonly string[], machine: Host): Container | undefined {
  const verb = prefix.indexOf('exec');
  const cli = prefix.slice(0, Math.max(0, verb));
  const engine = cli.map((word) => engines.find((one) => isProgramOf(one, word))).find(Boolean);
  if (engine === undefined) return undefined;
  const { names, options } = splitArguments(prefix.slice(verb + 1), engine.valueOptions);
  return names[0] === undefined ? undefined : { engine, machine, ...engine.parse(cli, names[0], options) };
}

/** A program may have a directory, and the prefix of a snap: `/snap/bin/microk8s.kubectl`. */
export const isProgramOf = ({ programs }: ContainerEngine, word: string): boolean =>
  programs.test(word.replace(/^(.*\/)?(\w+\.)?/, ''));

/** Separates the options, each with its value if it has one, from the other words. */
function splitArguments(words: readonly string[], takesValue: RegExp) {
  const names: string[] = [];
  const options: string[][] = [];
  const rest = [...words];
  for (let word = rest.shift(); word !== undefined && word !== '--'; word = rest.shift()) {
    if (!word.startsWith('-')) names.push(word);
    else if (takesValue.test(word)) options.push([word, ...rest.splice(0, 1)]);
    else options.push(/^([^=]+)=(.*)$/s.exec(word)?.slice(1) ?? [word]);
  }
  return { names, options };
}
