import { parseJson, printJson } from '../api/json.js';
import { asRecord } from '../api/shapes.js';
import { lockParameter, planParameter } from './lock-record.js';

/** Exported definitions without the lock and the plan of a run: imported elsewhere, they would lock that cluster. */
export function withoutLock(definitions: string): string {
  // Rewrite only if the lock or plan is present; otherwise keep the server's exact text.
  if (!definitions.includes(lockParameter) && !definitions.includes(planParameter)) return definitions;
  const parsed = asRecord(parseJson(definitions, true));
  const parameters = Array.isArray(parsed.global_parameters) ? parsed.global_parameters : [];
  const kept = parameters.filter((parameter) => {
    const { name } = asRecord(parameter);
    return name !== lockParameter && name !== planParameter;
  });
  return printJson({ ...parsed, global_parameters: kept });
}
