import { basename } from 'node:path';
import type { Tool } from './tools.js';
import { tools } from './tools.js';

type Process = Pick<NodeJS.Process, 'argv' | 'argv0' | 'versions'>;

/** Returns the name the program was invoked by, possibly a link's. Node has it in argv[1], a Bun executable in argv0. */
export function calledName({ argv, argv0, versions }: Process): string {
  return basename((versions.bun === undefined ? argv[1] : argv0) ?? '');
}

/** Returns the node tool that rabbitctl was invoked as (see `install-links`); undefined under its own name. */
export function calledAs(run: Process = process): Tool | undefined {
  const name = calledName(run);
  return isTool(name) ? name : undefined;
}

/** The program name for usage lines. */
export const programName = (): string => calledAs() ?? 'rabbitctl';

/** Returns a command's name as the user types it: `list` under rabbitmq-plugins, `plugins list` under rabbitctl. */
export const nameAsCalled = (name: string): string =>
  calledAs() === undefined ? name : (name.split(' ').at(-1) ?? name);

const isTool = (name: string): name is Tool => (tools as readonly string[]).includes(name);
