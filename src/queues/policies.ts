import { printJson } from '../api/json.ts';
import type { Policy } from '../api/policies.ts';
import { NotOverHttp } from '../errors.ts';
import { printErlang } from '../format/erlang/print.ts';
import { type Properties, type Term, Tuple } from '../format/erlang/term.ts';
import type { Rows } from '../format/result.ts';
import { hasFeature } from '../versions/capabilities.ts';
import { policyKeys } from '../versions/refusals/accepted-keys.ts';

/** Converts policies to rows for the list commands, by default with definitions as JSON text. */
export const policyRows = (
  policies: readonly Policy[],
  definitionCell: (definition: object) => Term = printJson,
): Rows => ({
  kind: 'rows',
  columns: ['vhost', 'name', 'pattern', 'apply-to', 'definition', 'priority'],
  rows: policies.map((policy) => [
    policy.vhost ?? '',
    policy.name ?? '',
    policy.pattern ?? '',
    policy['apply-to'] ?? 'all',
    definitionCell(policy.definition ?? {}),
    policy.priority ?? 0,
  ]),
  streamed: false,
});

/** The lists of mirroring policies have each definition as a list of pairs. */
export const mirroringPolicyRows = (policies: readonly Policy[]): Rows =>
  policyRows(policies, (definition) => Object.entries(definition).map(([key, value]) => new Tuple(key, value)));

/**
 * Converts policies to rows for list_policies_that_match. Definitions are terms, which its table joins without
 * separators. `json` is the RabbitMQ version whose JSON format to use. Throws NotOverHttp if a term cannot be rebuilt
 * from HTTP data.
 */
export const policyTermRows = (
  policies: readonly Policy[],
  { table, json }: { readonly table?: { readonly otp: number } | undefined; readonly json?: string | undefined } = {},
): Rows => ({
  kind: 'rows',
  columns,
  rows: policies.map((policy) => {
    const all = json === undefined ? policyCells(policy) : policyJson(policy, json);
    const shown =
      table === undefined ? all : { ...all, definition: concatTerms(all.definition as readonly Term[], table) };
    return columns.map((column) => shown[column] ?? '');
  }),
  streamed: false,
});

function concatTerms(terms: readonly Term[], { otp }: { readonly otp: number }): string {
  const text = terms.map((term) => printErlang(term, { otp })).join('');
  if (text.includes('\n')) throw new NotOverHttp('HTTP cannot reproduce how the node tool wraps a long definition');
  return text;
}

/** Returns a policy's JSON form. Before 4.2.6, the definition is a list of pairs. */
export function policyJson(policy: Policy, rabbitmq: string): Properties {
  const { definition = {} } = policy as { readonly definition?: Properties };
  return {
    ...policyCells(policy),
    definition: hasFeature(rabbitmq, 'definitions_are_objects_in_json') ? definition : Object.entries(definition),
  };
}

const columns = ['vhost', 'name', 'pattern', 'apply-to', 'definition', 'priority'];

const policyCells = ({
  vhost = '',
  name = '',
  pattern = '',
  priority = 0,
  definition = {},
  ...policy
}: Policy): Properties => ({
  vhost,
  name,
  pattern,
  'apply-to': policy['apply-to'] ?? 'all',
  definition: Object.entries(definition).map(([key, value]) => new Tuple(key, scalarTerm(value))),
  priority,
});

function scalarTerm(value: unknown): Term {
  if (value !== null && typeof value === 'object')
    throw new NotOverHttp('HTTP does not provide the Erlang term of a nested definition');
  return value as Term;
}

/** A queue of that type (`classic`), or an exchange. */
export interface PolicyTarget {
  readonly name: string;
  readonly queueType?: string;
}

/**
 * Returns the virtual host's policies that match the object, highest priority first (rabbit_policy:match_all). Throws
 * NotOverHttp if only the broker can decide a match.
 */
export function policiesThatMatch(
  policies: readonly Policy[],
  target: PolicyTarget,
  rabbitmq: string,
): readonly Policy[] {
  return policies
    .filter((policy) => {
      const verdict = matches(policy, target, rabbitmq);
      if (verdict === undefined) throw new NotOverHttp(`only the broker knows whether "${policy.name}" matches`);
      return verdict;
    })
    .toSorted((one, other) => (other.priority ?? 0) - (one.priority ?? 0));
}

function matches(policy: Policy, target: PolicyTarget, rabbitmq: string): boolean | undefined {
  const verdicts = [
    appliesTo(policy['apply-to'] ?? 'all', target),
    patternMatches(policy.pattern ?? '', target.name),
    target.queueType === undefined ||
      supportsPolicyKeys(target.queueType, Object.keys(policy.definition ?? {}), rabbitmq),
  ];
  return verdicts.includes(false) ? false : verdicts.includes(undefined) ? undefined : true;
}

/** The matching policies of the highest priority, of which the broker applies one. Undefined if only the broker knows. */
export function winningPolicies(
  policies: readonly Policy[],
  target: PolicyTarget,
  rabbitmq: string,
): readonly Policy[] | undefined {
  const possible = policies.filter((policy) => matches(policy, target, rabbitmq) !== false);
  const highest = Math.max(...possible.map(({ priority = 0 }) => priority));
  const winners = possible.filter(({ priority = 0 }) => priority === highest);
  return winners.every((policy) => matches(policy, target, rabbitmq)) ? winners : undefined;
}

/** Says why an object does not get a policy although its pattern matches. Undefined in any other case. */
export function whyNotApplied(
  policy: Policy,
  target: PolicyTarget,
  winners: readonly Policy[],
  rabbitmq: string,
): { readonly text: string; readonly keys?: readonly string[]; readonly rival?: Policy } | undefined {
  const { name, pattern = '', definition = {}, 'apply-to': applyTo = 'all' } = policy;
  if (winners.includes(policy) || !patternMatches(pattern, target.name)) return undefined;
  if (appliesTo(applyTo, target) === false) return { text: `"${name}" is only for ${applyTo}` };
  const type = target.queueType ?? '';
  const keys = Object.keys(definition).filter((key) => supportsPolicyKeys(type, [key], rabbitmq) === false);
  if (keys.length > 0) return { keys, text: `${type} queues do not support ${keys.join(', ')} of "${name}"` };
  const [rival] = winners;
  return rival && { rival, text: `"${rival.name}" has the higher priority ${rival.priority ?? 0}` };
}

/** The keys of a policy that mean something to this kind of object. */
export const keysFor = (policy: Policy | undefined, { queueType }: PolicyTarget): readonly string[] =>
  Object.keys(policy?.definition ?? {}).filter(
    (key) => key.startsWith('federation-') || (policyKeys.get(key)?.ofExchanges ?? false) === (queueType === undefined),
  );

function appliesTo(applyTo: string, { queueType }: PolicyTarget): boolean | undefined {
  if (applyTo === 'all') return true;
  if (queueType === undefined) return applyTo === 'exchanges';
  if (applyTo === 'queues') return true;
  const kind = applyToByQueueType[queueType];
  return kind === undefined ? undefined : applyTo === kind;
}

const applyToByQueueType: Readonly<Record<string, string>> = {
  classic: 'classic_queues',
  quorum: 'quorum_queues',
  stream: 'streams',
};

/**
 * Matches a name bytewise, like the broker's PCRE. Returns undefined if JavaScript might interpret the pattern
 * differently or be slow.
 */
export function patternMatches(pattern: string, name: string): boolean | undefined {
  const { expression, isPlain } = compiled.getOrInsertComputed(pattern, prepare);
  if (isPlain && !unusual.test(name)) return expression?.test(name);
  // Whether a non-ASCII byte is a letter depends on character tables.
  if (/[\0-\x1f\x7f]/.test(pattern + name) || /\\[wW]/.test(pattern)) return undefined;
  return expression?.test(bytesOf(name));
}

/** False only if the policy's pattern certainly does not match the name. */
export const mayMatch = ({ pattern = '' }: Policy, name: string): boolean => patternMatches(pattern, name) !== false;

/** A plan matches each policy against thousands of queues. */
const compiled = new Map<string, ReturnType<typeof prepare>>();
const prepare = (pattern: string) => ({ expression: compile(bytesOf(pattern)), isPlain: !unusual.test(pattern) });
const unusual = /[^ -~]/;
const bytesOf = (text: string): string => Buffer.from(text, 'utf8').toString('latin1');

function compile(bytes: string): RegExp | undefined {
  const tokens = [...bytes.matchAll(tokenPattern)].map(([found]) => found);
  if (tokens.join('') !== bytes) return undefined;
  // Nested repetition can cause catastrophic backtracking.
  const unbounded = /\)[*+{]/.test(bytes) ? tokens.filter(isRepetition).length : mostRepetitions(tokens.values());
  if (unbounded > 3 || (unbounded > 1 && /\)[*+{]/.test(bytes)) || /\(\?[=!].*\)[*+?{]/.test(bytes)) return undefined;
  try {
    return new RegExp(bytes);
  } catch {
    return undefined;
  }
}

const isRepetition = (token: string): boolean => /^[*+{]/.test(token);

/** Counts the repetitions in a row up to the end of a group. Of alternatives, as in `^(a.*|b.*)$`, only the worst counts. */
function mostRepetitions(tokens: Iterator<string, undefined>): number {
  let [most, count] = [0, 0];
  for (let token = tokens.next().value; token !== undefined && token !== ')'; token = tokens.next().value) {
    if (token === '|') count = 0;
    else count += token.startsWith('(') ? mostRepetitions(tokens) : Number(isRepetition(token));
    most = Math.max(most, count);
  }
  return most;
}

/** Syntax common to PCRE and JavaScript: escaped punctuation, \d, \w, plain classes, groups, quantifiers and literals. */
const tokenPattern =
  /\\[^A-Za-z0-9]|\\[dDwW]|\[\^?(?!\])(?:\\[^A-Za-z0-9]|\\[dDwW]|[^\]\\[])+\]|\((?:\?[:=!]|(?![?*]))|[|)^$.]|(?:[*+?]|\{\d{1,3}(?:,\d{0,3})?\})\??|[^\\[\](){}*+?|^$.]/g;

/**
 * Whether a policy with these keys applies to the queue type (rabbit_queue_type:is_policy_applicable). One unsupported
 * key rules it out. Returns undefined for an unknown key or type.
 */
export function supportsPolicyKeys(type: string, keys: readonly string[], rabbitmq: string): boolean | undefined {
  if (applyToByQueueType[type] === undefined || keys.some((key) => !policyKeys.has(key))) return undefined;
  return keys.every((key) =>
    type === 'classic' && key === 'queue-leader-locator'
      ? hasFeature(rabbitmq, 'leader_locator_of_classic_queue')
      : (policyKeys.get(key)?.types?.includes(type) ?? true),
  );
}
