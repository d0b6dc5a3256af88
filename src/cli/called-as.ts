import { basename } from 'node:path';
import type { Tool } from './tools.js';
import { tools } from './tools.js';

type ProcessIdentity = Pick<NodeJS.Process, 'argv' | 'argv0' | 'versions'>;

/** Returns the name the program was invoked by, possibly a link's. Node has it in argv[1], a Bun executable in argv0. */
export function invokedName({ argv, argv0, versions }: ProcessIdentity): string {
  return basename((versions.bun === undefined ? argv[1] : argv0) ?? '');
}

/** Returns the node tool that rabbitctl was invoked as (see `install-links`); undefined under its own name. */
export function invokedTool(proc: ProcessIdentity = process): Tool | undefined {
  const name = invokedName(proc);
  return isTool(name) ? name : undefined;
}

/** The program name for usage lines. */
export const programName = (): string => invokedTool() ?? 'rabbitctl';

/** Returns a command's name as the user types it: `list` under rabbitmq-plugins, `plugins list` under rabbitctl. */
export const displayedCommandName = (name: string): string =>
  invokedTool() === undefined ? name : (name.split(' ').at(-1) ?? name);

const isTool = (name: string): name is Tool => (tools as readonly string[]).includes(name);
