import { commandOnMachine, commandToType, lines } from '../../text/advice.ts';
import { expiringInFiles, type StoredCertificate } from '../facts/certificate-files.ts';
import { eachNode } from '../facts/node-queries.ts';
import { type AnsweringNode, answering, type Snapshot } from '../facts/snapshot.ts';
import { type ReachedListener, reachTlsListeners } from '../facts/tls-listeners.ts';
import {
  type HealthFinding,
  levelOf,
  mergeOutcomes,
  notChecked,
  type Outcome,
  outcome,
  type Thresholds,
} from '../finding.ts';
import { judgeBrokenListeners } from './broken-listeners.ts';

/** Finds TLS listeners that break the handshake, and served or stored certificates that have expired or expire soon. */
export async function checkCertificates(snapshot: Snapshot): Promise<Outcome> {
  const { warning } = snapshot.limits.certificates;
  if (warning === undefined) return outcome([]);
  const nodes = answering(snapshot.nodes);
  return mergeOutcomes(await Promise.all(nodes.map((one) => checkNode(one, Math.ceil(warning), snapshot))));
}

async function checkNode(
  member: AnsweringNode,
  days: number,
  { limits, apiOnly, hasNotes }: Snapshot,
): Promise<Outcome> {
  const { name } = member;
  const { reached, broken, gaps } = await reachTlsListeners(member);
  const inFiles = await eachNode({ nodes: [member] }, 'certificates', async () => {
    const found = (await expiringInFiles(member, days)).flatMap((stored) => judgeStored(name, stored, reached, limits));
    return [...new Map(found.map((finding) => [finding.problem, finding])).values()];
  });
  const unreached = gaps.map((reason) => notChecked(['certificates'], reason, name));
  const failures = await judgeBrokenListeners(member, broken, hasNotes === true && !apiOnly);
  return mergeOutcomes([outcome([...judgeServed(name, reached, limits), ...failures]), inFiles, ...unreached]);
}

function judgeServed(node: string, reached: readonly ReachedListener[], limits: Thresholds): readonly HealthFinding[] {
  const distinct = new Map(reached.flatMap(({ chain }) => chain).map((one) => [one.fingerprint, one]));
  return [...distinct.values()].flatMap(({ name, fingerprint, start, end }) => {
    const serving = reached.filter(({ chain }) => chain.some((one) => one.fingerprint === fingerprint));
    const kind = serving.some(({ chain }) => chain[0]?.fingerprint === fingerprint) ? 'certificate' : 'CA certificate';
    const ports = serving.toSorted((a, b) => a.port - b.port).map(({ label }) => label);
    const subject = `the ${kind} "${name}" on ${ports.length === 1 ? 'port' : 'ports'} ${ports.join(', ')}`;
    if (start > Date.now()) return [critical(node, `${subject} is not valid before ${new Date(start).toISOString()}`)];
    return levelOf('certificates', daysUntil(end), limits) === 'ok' ? [] : [expiryFinding(node, subject, end, limits)];
  });
}

function judgeStored(
  node: string,
  { file, hasPath, port, isCa, end }: StoredCertificate,
  reached: readonly ReachedListener[],
  limits: Thresholds,
): readonly HealthFinding[] {
  if (typeof end === 'string')
    return [
      { ...critical(node, `the certificate in ${file} cannot be used: ${end}`), level: isCa ? 'warning' : 'critical' },
    ];
  const chain = reached.find((listener) => listener.port === port)?.chain;
  if (chain?.some((served) => served.end === end)) return [];
  // A listener will load its certfile again.
  if (!isCa) return [expiryFinding(node, `the certificate in ${file}`, end, limits)];
  const advice = lines(
    'Renew it if it signs certificates that are still in use, such as those of clients. Otherwise remove it from the file.',
    hasPath &&
      `To identify the certificate by that date, list the file ${commandOnMachine(node, ['openssl', 'storeutl', '-noout', '-text', '-certs', file])}`,
  );
  const subject = `a CA certificate in ${file}, ${chain ? 'which the listener does not serve' : 'whose use is unknown without a handshake'},`;
  return [{ ...expiryFinding(node, subject, end, limits), level: 'warning', advice }];
}

function expiryFinding(node: string, subject: string, end: number, limits: Thresholds): HealthFinding {
  const days = daysUntil(end);
  const day = new Date(end).toISOString().slice(0, 10);
  const value = Math.floor(days);
  const level = days <= 0 || levelOf('certificates', days, limits) === 'critical' ? 'critical' : 'warning';
  const problem = days <= 0 ? `${subject} expired on ${day}` : `${subject} expires on ${day}, in ${value} days`;
  return { ...critical(node, problem), level, value };
}

const daysUntil = (time: number): number => (time - Date.now()) / 86_400_000;

const critical = (node: string, problem: string): HealthFinding => ({
  check: 'certificates',
  level: 'critical',
  node,
  problem,
  // By itself, Erlang reloads only a file with a recent modification time.
  advice: `Replace the certificate's file, then make the listeners load it: ${commandToType('eval', ['ssl:clear_pem_cache().'], { node })}`,
});
