import type { Term } from '../../format/erlang/term.ts';
import { type Result, value } from '../../format/result.ts';
import type { Context } from '../declaration/context.ts';

/** Returns text as the node tools print `{ok, Text}`. JSON adds the node name and may use another form of the value. */
export async function okValue(
  { cluster, outputFormat }: Pick<Context<unknown, unknown>, 'cluster' | 'outputFormat'>,
  text: string,
  json: Term = text,
): Promise<Result> {
  return value(outputFormat === 'json' ? { node: (await cluster.answering()).name, result: 'ok', value: json } : text);
}
