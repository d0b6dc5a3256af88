// What each version of RabbitMQ really answers to a table of requests. test/hosts/recorded-answers.test.ts records it.
import { readdirSync, readFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import { compareVersions } from '../../src/versions/capabilities.ts';

export interface RecordedAnswer {
  readonly status: number;
  readonly body: unknown;
}

/** Keyed by login, method and path: `monitoring GET queues/closed`. */
export type Recording = Readonly<Record<string, RecordedAnswer>>;

export const recordingFile = (version: string): string => join(import.meta.dirname, 'recorded', `${version}.json`);

/** Oldest first. */
export const recordedVersions: readonly string[] = readdirSync(join(import.meta.dirname, 'recorded'))
  .map((file) => basename(file, '.json'))
  .toSorted(compareVersions);

export const recordingOf = (version: string): Recording => JSON.parse(readFileSync(recordingFile(version), 'utf8'));

let newest: Recording | undefined;

/** For fakes: the body that the newest recorded version sends. */
export function newestAnswer(request: string): object {
  newest ??= recordingOf(recordedVersions.at(-1) ?? '');
  const answer = newest[request];
  if (answer === undefined) throw new Error(`no answer is recorded for ${request}`);
  return answer.body as object;
}

/** The users that ask, each named by its tag. They have permissions in the virtual host `open`, and none in `closed`. */
export const logins = ['administrator', 'monitoring', 'policymaker', 'management'] as const;

/** The hash of the password `secret`, which all these users and the user `app` have. */
export const passwordHash = 'c2FsdL7ekDhtRQzqi3e4IviIcGXk5avxMsL53M/Mf71Mul41';

const policy = { pattern: '.', definition: { 'max-length': 1 } };
const message = { routing_key: '', properties: {}, payload: '', payload_encoding: 'string' };

type Request = readonly [request: string, body?: object | undefined];

const ofEachLogin: readonly Request[] = [
  ['GET whoami'],
  ['GET vhosts'],
  ['GET users/absent'],
  ['GET global-parameters/absent'],
  ...['open', 'closed', 'absent'].flatMap((vhost): Request[] => [
    [`GET policies/${vhost}`],
    [`GET queues/${vhost}?columns=name`],
    [`GET queues/${vhost}/absent`],
    [`DELETE policies/${vhost}/absent`],
  ]),
  ['PUT policies/absent/limit', policy],
  ['POST exchanges/open/absent/publish', message],
  ['POST exchanges/absent/amq.default/publish', message],
];

/** No request changes anything. The key of its answer is the request without its query. */
export const table: readonly Request[] = [
  ...logins.flatMap((login) => ofEachLogin.map(([request, body]): Request => [`${login} ${request}`, body])),
  ['administrator GET users/app'],
  ['administrator GET definitions'],
  ['administrator GET vhosts/open?disable_stats=true'],
  ['administrator GET vhosts/absent'],
  ['administrator GET permissions/open/app'],
  ['administrator GET absent-route'],
  ['app GET whoami'],
  ['stranger GET whoami'],
];
