// A log tells what was wrong. Advice must fit what is wrong now, so the node is asked before a remedy is named.

import { asUnknown } from '../../errors.ts';
import type { ToolNode } from '../../queues/ask-queues.ts';
import { refusedArgument } from '../../queues/rules/arguments.ts';
import { erlangText } from '../inventory/texts.ts';
import { lastTime, type Refusal, withoutNames } from './refusal.ts';

const states = ['mended', 'user_exists', 'no_user', 'no_default_user'] as const;

/** `mended` means that the cause is gone. `no_default_user` is a missing default_user of a node that loads definitions at boot. */
export type PresentState = (typeof states)[number];

export type CheckedRefusal = Refusal & { readonly state?: PresentState | undefined };

/** Adds the state to the refusals after `since` (ms), the repeated ones first. Asks the node only if there are such. */
export async function withPresentState(
  node: ToolNode,
  refusals: readonly Refusal[],
  since: number,
): Promise<readonly CheckedRefusal[]> {
  const repeats = ({ times }: Refusal) => Math.min(times.length, 2);
  const asked = refusals
    .filter((one) => lastTime(one) > since && questionAbout(one) !== undefined)
    .toSorted((one, other) => repeats(other) - repeats(one) || lastTime(other) - lastTime(one))
    .slice(0, 20);
  const answers =
    asked.length === 0
      ? []
      : await ask(
          node,
          asked.flatMap((one) => questionAbout(one) ?? []),
        );
  return refusals.map((one) => ({ ...one, state: answers[asked.indexOf(one)] }));
}

export const stateOfUser = async (node: ToolNode, user: string): Promise<PresentState | undefined> =>
  (await ask(node, [userQuestion(user)]))[0];

/** The node tool needs no login. Where it fails, the state is unknown. */
async function ask(node: ToolNode, questions: readonly string[]): Promise<readonly (PresentState | undefined)[]> {
  const funs = questions.map((question) => `fun() -> ${question.replace(/\n\s*/g, ' ')} end`).join(', ');
  const code = `[io:format("state ~p~n", [try Ask() catch _:_ -> unknown end]) || Ask <- [${funs}]], ok.`;
  const output = await node.tool('rabbitmqctl', ['eval', code], { quiet: true, deadline: 15_000 }).catch(asUnknown);
  return [...(output?.stdout ?? '').matchAll(/^state (\w+)$/gm)].map(([, word]) => states.find((one) => one === word));
}

/** Returns Erlang that gives one of `states`, or fails if none applies. */
function questionAbout(refusal: Refusal): string | undefined {
  const { cause, user = '', vhost = '/' } = refusal;
  const resource = (kind: string, name: string) => `rabbit_misc:r(${erlangText(vhost)}, ${kind}, ${erlangText(name)})`;
  if (isWrongLogin(refusal)) return userQuestion(user);
  const inVhost = (question: string) =>
    `case rabbit_vhost:exists(${erlangText(vhost)}) of false -> mended; true -> ${question} end`;
  if (isClosedVhost(refusal))
    return inVhost(
      `${onlyInternal}, case catch rabbit_auth_backend_internal:list_user_vhost_permissions(${erlangText(user)}, ${erlangText(vhost)}) of [_] -> mended; _ -> ${userQuestion(user)} end`,
    );
  const missing = missingObject(refusal);
  if (missing !== undefined)
    return inVhost(
      `{ok, _} = rabbit_${missing.kind === 'queue' ? 'amqqueue' : 'exchange'}:lookup(${resource(missing.kind, missing.name)}), mended`,
    );
  const refused = refusedArgument(cause);
  if (refused === undefined || refused.value === refused.current) return undefined;
  // A queue that is deleted refuses no declaration.
  return `case rabbit_amqqueue:lookup(${resource('queue', refused.queue)}) of {error, not_found} -> mended; {ok, Q} ->
    Now = case rabbit_misc:table_lookup(amqqueue:get_arguments(Q), ${erlangText(refused.key)}) of
      undefined -> none; {_, Text} when is_binary(Text) -> Text; {_, Other} -> iolist_to_binary(io_lib:format("~p", [Other]))
    end, Now = ${refused.value === undefined ? 'none' : erlangText(refused.value)}, mended end`;
}

/** Another backend, such as LDAP, may decide otherwise than the node's own database. */
const onlyInternal = '{ok, [rabbit_auth_backend_internal]} = application:get_env(rabbit, auth_backends)';

const userQuestion = (user: string): string =>
  `Name = ${erlangText(user)}, ${onlyInternal},
  IsDefault = rabbit_data_coercion:to_binary(application:get_env(rabbit, default_user, <<>>)) =:= Name,
  case {rabbit_auth_backend_internal:lookup_user(Name), IsDefault andalso (catch rabbit_definitions:has_configured_definitions_to_load())} of
    {{ok, _}, _} -> user_exists; {{error, not_found}, true} -> no_default_user; {{error, not_found}, _} -> no_user
  end`;

export const isWrongLogin = ({ cause }: Refusal): boolean =>
  /^(\S+ login refused|connection failed): [^']*'' - invalid credentials$/.test(withoutNames(cause));

export const isClosedVhost = ({ cause, user, vhost = '/' }: Refusal): boolean =>
  cause === `access to vhost '${vhost}' refused for user '${user}'`;

export function missingObject({ cause, code }: Refusal) {
  const [, kind, name] = /^no (queue|exchange) '(.+)' in vhost '.*'$/s.exec(cause) ?? [];
  return code !== '404' || kind === undefined || name === undefined || name.startsWith('amq.')
    ? undefined
    : { kind, name };
}
