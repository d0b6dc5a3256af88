// The node tool takes the value of a parameter only as an argument, which ps shows and sudo logs. So a value with a password
// goes through the stdin of `eval` to the function that the tool would call. Other values stay arguments, because `eval` can need
// wider sudo rights.

import { noSuchVhost } from '../api/refusals.ts';
import type { CommandClass } from '../cli/declaration/command.ts';
import type { Context } from '../cli/declaration/context.ts';
import { erlangBinary, evaluateOnAnyNode } from '../cli/fallback/evaluate.ts';
import { fallbackReason } from '../cli/fallback/node-tool.ts';
import { toolNotice } from '../cluster/tool-notice.ts';
import { DataError } from '../errors.ts';
import { withoutPasswords } from './links.ts';

interface SecretParameter {
  /** Absent for a global parameter. */
  readonly place?: { readonly vhost: string; readonly component: string };
  readonly name: string;
  readonly json: string;
}

/** Sets the parameter on a node, or throws `httpError` if that allows no fallback. */
export async function setThroughStdin(
  context: Pick<Context<unknown, unknown>, 'cluster' | 'settings' | 'nodeTool' | 'note'>,
  command: CommandClass,
  { place, name, json }: SecretParameter,
  httpError: unknown,
): Promise<void> {
  const reason = fallbackReason(httpError, command, context.settings.apiOnly.value);
  if (reason === undefined) throw httpError;
  context.note(toolNotice('rabbitmqctl', reason));
  const words = [...(place ? [place.vhost, place.component] : []), name, json, 'rmq-cli'].map(erlangBinary);
  const call = place
    ? `rabbit_vhost:exists(${words[0]}) andalso rabbit_runtime_parameters:parse_set`
    : 'rabbit_runtime_parameters:parse_set_global';
  const expression = `
    case catch (${call}(${words.join(', ')})) of
      ok -> ok;
      false -> no_such_vhost;
      {error_string, Reason} -> {refused, base64:encode(unicode:characters_to_binary(Reason))};
      _ -> crashed
    end`;
  const set = async () => {
    const answer = await evaluateOnAnyNode(context, { expression, isSecret: true, httpError });
    if (/^ok$/m.test(answer)) return;
    if (place && /^no_such_vhost$/m.test(answer)) throw noSuchVhost(place.vhost)();
    const refusal = Buffer.from(/\{refused,\s*<<"(.*)">>/s.exec(answer)?.[1] ?? '', 'base64').toString();
    const aim = place ? `component "${place.component}"` : `global parameter "${name}"`;
    throw new DataError(refusal.trim() || `the node cannot use this value for ${aim}`, { exitCode: 69 });
  };
  await withoutPasswords(json, set());
}
