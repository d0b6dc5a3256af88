import { commandToType } from '../advice.js';
import { ApiUnavailable } from '../api/errors.js';
import { healthCheckIfSupported } from '../api/health.js';
import { path } from '../api/management-api.js';
import { asRecord } from '../api/shapes.js';
import type { Node } from '../cluster/cluster.js';
import { CheckFailed } from '../errors.js';
import { eachNode } from './each-node.js';
import { type HealthFinding, type Outcome, outcome } from './finding.js';
import { askNodeTool } from './node-queries.js';
import type { AnsweringNode, Snapshot } from './snapshot.js';
import { levelOf, type Thresholds } from './thresholds.js';

/** Finds listener and CA certificates that have expired or expire soon. */
export async function checkCertificates(snapshot: Snapshot): Promise<Outcome> {
  const { warning } = snapshot.limits.certificates;
  if (warning === undefined) return outcome([]);
  return eachNode(snapshot, 'certificates', async (member) => {
    const expiring = await expiringOn(member, Math.ceil(warning));
    const found = expiring.flatMap((listener) => findingsOf(member.name, listener, snapshot.limits));
    return [...new Map(found.map((finding) => [finding.message, finding])).values()];
  });
}

/** Returns the listeners with an expiring certificate. Falls back to the node tool. */
async function expiringOn({ node, name }: AnsweringNode, days: number): Promise<readonly Record<string, unknown>[]> {
  const answer = (await overHttp(node, days)) ?? (await viaNodeTool({ node, name }, days));
  return Array.isArray(answer.expired) ? answer.expired.map(asRecord) : [];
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

async function viaNodeTool(
  member: Pick<AnsweringNode, 'node' | 'name'>,
  days: number,
): Promise<Readonly<Record<string, unknown>>> {
  const words = ['check_certificate_expiration', '--within', String(days), '--unit', 'days'];
  const { code, json, stderr } = await askNodeTool(member, 'rabbitmq-diagnostics', ...words);
  if (code === 0 || Array.isArray(json.expired)) return json;
  throw new CheckFailed(`rabbitmq-diagnostics ${words[0]} failed on ${member.name} with code ${code}`, {
    hint: stderr,
  });
}

function findingsOf(
  node: string,
  listener: Readonly<Record<string, unknown>>,
  limits: Thresholds,
): readonly HealthFinding[] {
  return (['certfile', 'cacertfile'] as const).flatMap((kind) => {
    const times = listener[`${kind}_expires_on`];
    return (Array.isArray(times) ? times : []).map((time) =>
      expiryFinding(node, `${fileName(listener[kind])}`, String(time), limits),
    );
  });
}

/** `time` comes from the server, in UTC: `2026-12-02 9:20:30`. For an unreadable certificate it is an error text. */
function expiryFinding(node: string, file: string, time: string, limits: Thresholds): HealthFinding {
  const [, day = '', clock = ''] = /^(\d{4}-\d\d-\d\d) (\d{1,2}:\d\d:\d\d)$/.exec(time) ?? [];
  const advice = `Replace the certificate. The listener reloads it within about a minute, or immediately after: ${commandToType('eval', ['ssl:clear_pem_cache().'], { node })}`;
  const end = Date.parse(`${day}T${clock.padStart(8, '0')}Z`);
  if (Number.isNaN(end)) {
    return {
      check: 'certificates',
      level: 'critical',
      node,
      message: `the certificate in ${file} cannot be used: ${time}`,
      advice,
    };
  }
  const days = (end - Date.now()) / 86_400_000;
  const level = days <= 0 || levelOf('certificates', days, limits) === 'critical' ? 'critical' : 'warning';
  const message =
    days <= 0
      ? `the certificate in ${file} expired on ${day}`
      : `the certificate in ${file} expires on ${day}, in ${Math.floor(days)} days`;
  return { check: 'certificates', level, node, message, advice, value: Math.floor(days) };
}

const fileName = (value: unknown): string => (typeof value === 'string' ? value : 'a listener');
