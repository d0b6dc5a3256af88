// Reading and changing a parsed export of a cluster.
import type { Fields, ObjectKind } from '../../api/definitions.js';
import type { Policy, PolicyKind } from '../../api/policies.js';
import { asRecord } from '../../api/shapes.js';

/** Returns the objects of one kind, or none if the document has no such list. */
export function listOf(document: Fields, kind: ObjectKind): readonly Fields[] {
  const list = document[kind];
  return Array.isArray(list) ? list.map(asRecord) : [];
}

export const isOperatorPolicy = ({ component }: Fields): boolean => component === 'operator_policy';

/** Definitions hold an operator policy as a parameter. Some node tools write its objects as lists of pairs. */
export function operatorPolicyOf({ vhost, name, value }: Fields): Policy {
  const asObject = (given: unknown): Fields =>
    Array.isArray(given) && given.every(Array.isArray) ? Object.fromEntries(given) : asRecord(given);
  const fields = asObject(value);
  return { ...fields, vhost: String(vhost), name: String(name), definition: asObject(fields.definition) };
}

export const policiesOf = (document: Fields, kind: PolicyKind): readonly Policy[] =>
  kind === 'policies'
    ? listOf(document, 'policies')
    : listOf(document, 'parameters').filter(isOperatorPolicy).map(operatorPolicyOf);

/** Returns the document with other policies and operator policies. */
export function changePolicies(
  document: Fields,
  change: (policies: readonly Policy[], kind: PolicyKind) => readonly Policy[],
): Fields {
  const changed = (kind: PolicyKind) => change(policiesOf(document, kind), kind);
  return {
    ...document,
    policies: changed('policies'),
    parameters: [
      ...listOf(document, 'parameters').filter((parameter) => !isOperatorPolicy(parameter)),
      ...changed('operator-policies').map(({ vhost, name, ...value }) => ({
        vhost,
        component: 'operator_policy',
        name,
        value,
      })),
    ],
  };
}

export const withoutKeys = (fields: unknown, keys: RegExp): Fields =>
  Object.fromEntries(Object.entries(asRecord(fields)).filter(([key]) => !keys.test(key)));

export const hasKeys = ({ definition = {} }: Policy): boolean => Object.keys(definition).length > 0;
