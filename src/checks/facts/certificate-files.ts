import { ApiUnavailable } from '../../api/errors.ts';
import { expiringListeners, expiryTexts, healthCheckIfSupported, placeOfExpiring } from '../../api/health.ts';
import { path } from '../../api/management-api.ts';
import type { Node } from '../../cluster/cluster.ts';
import { CheckFailed } from '../../errors.ts';
import { askNodeTool, type NamedNode } from './node-queries.ts';

/** A certificate in a listener's `certfile` or `cacertfile`. The broker does not report its name. */
export interface StoredCertificate {
  /** Its path or, if that is unknown, a description: `the certfile of port 5671`. */
  readonly file: string;
  readonly hasPath: boolean;
  readonly port: number;
  readonly isCa: boolean;
  /** In ms since 1970, or the broker's text about a certificate that it cannot use. */
  readonly end: number | string;
}

/**
 * Asks the broker which certificates in its files expire within `days`. It skips the HTTPS listeners. Throws the errors
 * of the API and of the node tool.
 */
export async function expiringInFiles(member: NamedNode, days: number): Promise<readonly StoredCertificate[]> {
  const found = await reportedWithin(member, days);
  if (!found.some(isOtherEntry)) return found;
  // A key beside the certificate is in order. Only a list of all dates shows whether the file has a certificate.
  const all = await reportedWithin(member, 3_000_000);
  const hasCertificate = (file: string) => all.some((one) => one.file === file && !isOtherEntry(one));
  return found.filter((one) => !isOtherEntry(one) || !hasCertificate(one.file));
}

/** The broker reports each PEM entry that is not a certificate as an error. */
const isOtherEntry = ({ end }: StoredCertificate): boolean => /file provided contains an? \S+ entry/.test(String(end));

async function reportedWithin(member: NamedNode, days: number): Promise<readonly StoredCertificate[]> {
  const answer = (await overHttp(member.node, days)) ?? (await viaNodeTool(member, days));
  return (await expiringListeners(member.node.api, answer)).flatMap((listener) =>
    ['certfile', 'cacertfile'].flatMap((kind) =>
      expiryTexts(listener[`${kind}_expires_on`]).map((text) => ({
        file: typeof listener[kind] === 'string' ? listener[kind] : `the ${kind} of ${placeOfExpiring(listener)}`,
        hasPath: typeof listener[kind] === 'string',
        port: Number(listener.port),
        isCa: kind === 'cacertfile',
        end: parseTime(text),
      })),
    ),
  );
}

/** The server writes UTC: `2026-12-02 9:20:30`. */
function parseTime(text: string): number | string {
  const [, day = '', clock = ''] = /^(\d{4}-\d\d-\d\d) (\d{1,2}:\d\d:\d\d)$/.exec(text) ?? [];
  const time = Date.parse(`${day}T${clock.padStart(8, '0')}Z`);
  return Number.isNaN(time) ? text : time;
}

/** Returns undefined before 3.8.10 and on a server error, which a listener without cacertfile causes up to 4.0.5. */
async function overHttp({ api }: Node, days: number): Promise<Readonly<Record<string, unknown>> | undefined> {
  try {
    return (await healthCheckIfSupported(api, path`health/checks/certificate-expiration/${String(days)}/days`))?.answer;
  } catch (error) {
    if (error instanceof ApiUnavailable && error.why === 'server') return undefined;
    throw error;
  }
}

async function viaNodeTool(member: NamedNode, days: number): Promise<Readonly<Record<string, unknown>>> {
  const words = ['check_certificate_expiration', '--within', String(days), '--unit', 'days'];
  const { code, json, stderr } = await askNodeTool(member, 'rabbitmq-diagnostics', ...words);
  if (code === 0 || Array.isArray(json.expired)) return json;
  throw new CheckFailed(`rabbitmq-diagnostics ${words[0]} failed on ${member.name} with code ${code}`, {
    hint: stderr,
  });
}
