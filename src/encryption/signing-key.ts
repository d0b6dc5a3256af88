import type { Context } from '../cli/declaration/context.ts';
import { option, text, type Values } from '../cli/flags/input.ts';
import type { Node } from '../cluster/cluster.ts';
import { CheckFailed, DataError, UsageError } from '../errors.ts';
import { noOutput, type Result } from '../format/result.ts';
import { commandToType } from '../text/advice.ts';
import { readText } from '../text/text-lines.ts';

/** Arguments and options of add_signing_key and add_uaa_key. */
export const signingKeyInput = {
  args: { name: text('id of the key') },
  flags: {
    json: option('the key as JSON; - reads it from stdin'),
    pem: option('the key as PEM; - reads it from stdin'),
    'pem-file': option('PEM file on the node'),
  },
} as const;

type Args = Values<(typeof signingKeyInput)['args']>;
type Flags = Values<(typeof signingKeyInput)['flags']>;
/** --json is the command's own here, not the global one. */
type SigningKeyContext = Pick<Context<Args, unknown>, 'args' | 'node' | 'nodeTool' | 'signal' | 'stdin'> & {
  readonly flags: Flags;
};

/** Like rabbitmqctl, requires exactly one key. Throws DataError. */
export function checkSigningKey({ flags: { json, pem, 'pem-file': file } }: { readonly flags: Flags }): void {
  const keys = [json, pem, file].filter((key) => key !== undefined);
  if (keys.length === 0) throw new DataError('Bad argument: No key specified');
  if (keys.length > 1) throw new DataError('Bad argument: There can be only one key type');
  if (json !== undefined && json !== '-') checkJson(json);
}

/** Builds the banner. rabbitmqctl always echoes the key; rabbitctl does so only if it came from argv. */
export function signingKeyBanner(kind: string, { name }: Args, { json, pem, 'pem-file': file }: Flags): string {
  if (json === '-' || pem === '-') return `Adding ${kind} signing key "${name}"`;
  const detail =
    json !== undefined ? `in JSON format: "${json}"` : pem !== undefined ? `public key: "${pem}"` : undefined;
  return `Adding ${kind} signing key "${name}" ${detail ?? `filename: "${file}"`}`;
}

/**
 * Adds a signing key. The node tool accepts a key only as an option, visible to all users of the machine. So this sends
 * the equivalent calls to `eval` on stdin (rabbitmq_auth_backend_oauth2, AddSigningKeyCommand).
 */
export async function addSigningKey({
  args,
  flags,
  node,
  nodeTool,
  signal,
  stdin,
}: SigningKeyContext): Promise<Result> {
  const type = flags.json === undefined ? 'pem' : 'json';
  const argument = flags[type];
  if (argument === undefined) return nodeTool();
  const key = argument === '-' ? await readText(stdin(), { name: 'stdin' }) : argument;
  if (type === 'json') checkJson(key);
  const { code, stdout, stderr } = await evaluate(node, addKeyExpression(args.name, type, key), signal);
  const output = stdout.trim();
  // The node tool prints no result, even with JSON output.
  if (code === 0 && output === 'ok') return noOutput;
  if (code !== 0 || output === '')
    throw new CheckFailed(`the key was not added on ${node.name}`, { exitCode: code || 69, hint: stderr.trim() });
  throw rejectionError(output, node);
}

/**
 * Encodes binaries as Base64, so Erlang's scanner interprets none of their bytes. The expression returns only atoms and
 * fixed texts.
 */
function addKeyExpression(name: string, type: 'json' | 'pem', key: string): string {
  const binary = (value: string) => `base64:decode(<<"${Buffer.from(value).toString('base64')}">>)`;
  return [
    'case code:ensure_loaded(uaa_jwt) of',
    '  {error, _} -> plugin_off;',
    `  {module, _} -> case uaa_jwt:add_signing_key(${binary(name)}, ${type}, ${binary(key)}) of`,
    '    {ok, _} -> ok;',
    '    {error, {Reason, _}} when is_atom(Reason) -> Reason;',
    '    {error, Reason} when is_atom(Reason) -> Reason;',
    '    _ -> other',
    '  end',
    'end.',
  ].join('\n');
}

async function evaluate(node: Node, input: string, signal: AbortSignal) {
  return node.tool('rabbitmqctl', ['eval'], { input, signal, deadline: 75_000, longnamesFirst: true });
}

function checkJson(key: string): void {
  try {
    JSON.parse(key);
  } catch (cause) {
    throw new DataError('Bad argument: Invalid JSON', { cause });
  }
}

function rejectionError(reason: string, { name }: Node): Error {
  switch (reason) {
    case 'plugin_off':
      return new UsageError(`${name} has no such command: its plugin rabbitmq_auth_backend_oauth2 is not enabled`, {
        hint: commandToType('plugins enable', ['rabbitmq_auth_backend_oauth2'], { node: name }),
      });
    case 'invalid_pem_string':
      return new UsageError('Unable to read a key from the PEM string');
    case 'unknown_kty':
      return badArgument('"kty" field is invalid');
    case 'no_kty':
      return badArgument('Json key should contain "kty" field');
    case 'fields_missing_for_kty':
      return badArgument('fields that this "kty" needs are missing');
    default:
      return badArgument(`${name} rejected this key (${reason})`);
  }
}

/** rabbitmqctl detects these errors before printing its banner. */
const badArgument = (detail: string): UsageError => new UsageError(`Bad argument: ${detail}`, { exitCode: 65 });
