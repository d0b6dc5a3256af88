import { printJson } from '../api/json.js';
import type { Policy } from '../api/policies.js';
import { NotOverHttp } from '../errors.js';
import { printErlang } from '../format/erlang/print.js';
import { type Properties, type Term, Tuple } from '../format/erlang/term.js';
import type { Rows } from '../format/result.js';
import { hasFeature } from './capabilities.js';

/** Converts policies to rows for the list commands, with definitions as JSON text. */
export const policyRows = (policies: readonly Policy[]): Rows => ({
  kind: 'rows',
  columns: ['vhost', 'name', 'pattern', 'apply-to', 'definition', 'priority'],
  rows: policies.map((policy) => [
    policy.vhost ?? '',
    policy.name ?? '',
    policy.pattern ?? '',
    policy['apply-to'] ?? 'all',
    printJson(policy.definition ?? {}),
    policy.priority ?? 0,
  ]),
  streamed: false,
});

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

/** Returns a policy's JSON form. Before 4.3, the definition is a list of pairs. */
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
  ...{ vhost, name, pattern, 'apply-to': policy['apply-to'] ?? 'all' },
  definition: Object.entries(definition).map(([key, value]) => new Tuple(key, scalarTerm(value))),
  priority,
});

function scalarTerm(value: unknown): Term {
  if (value !== null && typeof value === 'object')
    throw new NotOverHttp('HTTP does not provide the Erlang term of a nested definition');
  return value as Term;
}
