import { compareVersions } from '../../cluster/capabilities.js';
import { rabbitVersion } from '../../ssh/packages/package-version.js';
import type { RunOptions } from '../run-options.js';
import type { Survey } from '../survey.js';

/** Returns the RabbitMQ version of the target; undefined for a restart or if unknown. */
export function targetVersion({ members }: Survey, { kind, target }: RunOptions): string | undefined {
  if (kind !== 'upgrade') return undefined;
  const candidate = members.find((of) => of.candidate !== undefined)?.candidate ?? target ?? '';
  const version = rabbitVersion(candidate);
  return /^\d+\.\d+\.\d+/.test(version) ? version : undefined;
}

/** Returns the distinct running versions, lowest first. */
export function runningVersions({ members }: Survey): readonly string[] {
  const versions = members.flatMap(({ overview }) => overview?.rabbitmq_version ?? []);
  return [...new Set(versions)].toSorted(compareVersions);
}

/** Returns the lowest running version; undefined if no node reports one. */
export const sourceVersion = (survey: Survey): string | undefined => runningVersions(survey)[0];
