import type { Context } from '../cli/declaration/context.ts';
import { Atom, type Term } from '../format/erlang/term.ts';
import { hasFeature } from '../versions/capabilities.ts';

/**
 * Returns the term that the node has for a user's tag or a global parameter's name: an atom, or a string from 4.4 on.
 * Tables and JSON print both alike, so they cost no request for the version.
 */
export async function formerAtoms({
  flags,
  outputFormat,
  version,
}: Pick<Context<unknown, unknown>, 'flags' | 'outputFormat' | 'version'>): Promise<(name: string) => Term> {
  const showsType = outputFormat === 'erlang' || (outputFormat === 'text' && (flags.formatter ?? 'table') !== 'table');
  const areStrings = showsType && hasFeature((await version()).rabbitmq, 'tags_and_global_names_are_strings');
  return (name) => (areStrings ? name : new Atom(name));
}
