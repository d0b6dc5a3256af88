import {
  expiringListeners,
  expiryTexts,
  healthCheckIfSupported,
  namesItsFiles,
  placeOfExpiring,
} from '../api/health.ts';
import { path } from '../api/management-api.ts';
import { type Banner, BaseCommand, type Needs } from '../cli/base-command.ts';
import { onManyNodes } from '../cli/declaration/many-nodes.ts';
import { integer, oneOf } from '../cli/flags/input.ts';
import { CheckFailed, NotOverHttp } from '../errors.ts';
import { type Result, value } from '../format/result.ts';
import { listenerPurpose } from '../status/listeners.ts';
import { hasFeature } from '../versions/capabilities.ts';

export default class CheckCertificateExpiration extends BaseCommand<typeof CheckCertificateExpiration> {
  static override readonly section = 'observability_and_health_checks';
  static override summary = 'Fails when a certificate of the node expires soon';
  static override readonly tool = 'rabbitmq-diagnostics';
  static override needs: Needs = { via: 'http', tag: 'management' };
  static override hasData = false;
  static override repeatable = true;
  static override readonly target = 'node';
  static override allNodes = true;
  static override readonly partialAnswer = 'always';
  static override flags = {
    within: integer('period to check', 4),
    unit: oneOf('unit of --within', ['days', 'weeks', 'months', 'years'], 'weeks'),
  };
  static override examples = ['rabbitctl check_certificate_expiration --all-nodes --within 2 --unit months'];

  override async banner(): Promise<Banner> {
    const scope = hasFeature((await this.version()).rabbitmq, 'all_certificates_in_banner')
      ? ' for all certificates'
      : '';
    return `Checking certificate expiration${scope} on node ${this.node.name} ...`;
  }

  async run(): Promise<Result> {
    const { node, outputFormat } = this.context;
    const { within, unit } = this.flags;
    const check = path`health/checks/certificate-expiration/${String(within)}/${unit}`;
    const verdict = await healthCheckIfSupported(node.api, check);
    if (verdict === undefined) throw new NotOverHttp('before 3.8.10 HTTP has no certificate check');
    if (!verdict.ok) {
      const { reason } = verdict.answer;
      const { rabbitmq } = await this.version();
      const listeners = await expiringListeners(node.api, verdict.answer);
      if (
        !listeners.every(namesItsFiles) &&
        !this.settings.apiOnly.value &&
        !onManyNodes(CheckCertificateExpiration, this.flags)
      )
        throw new NotOverHttp('a certificate expires, but HTTP does not name its file');
      const expired = listeners.map((listener) =>
        padExpiryHours({ ...listener, purpose: listenerPurpose(String(listener.protocol), rabbitmq) }),
      );
      const message =
        outputFormat === 'json' ? String(reason) : [`${reason}:`, ...expired.map(describeExpiry)].join('\n');
      throw new CheckFailed(message, { node: node.name, details: { expired } });
    }
    return value(
      outputFormat === 'json'
        ? { result: 'ok' }
        : `No certificates are expiring within ${within} ${within === 1 ? unit.slice(0, -1) : unit}.`,
    );
  }
}

type Listener = Readonly<Record<string, unknown>>;

/** Pads hours to two digits like the node tool; HTTP returns "2026-12-22 4:28:36". */
const padExpiryHours = (listener: Listener): Listener =>
  Object.fromEntries(
    Object.entries(listener).map(([key, value]) => [key, key.endsWith('_expires_on') ? padHours(value) : value]),
  );

const padHours = (value: unknown): readonly string[] =>
  expiryTexts(value).map((date) => date.replace(/ (?=\d:)/, ' 0'));

const describeExpiry = (listener: Listener): string => {
  const expiries = ['certfile', 'cacertfile'].flatMap((key) => {
    const file = listener[key] ?? `its ${key}`;
    const texts = expiryTexts(listener[`${key}_expires_on`]);
    const dates = texts.filter((text) => /^\d/.test(text));
    const complaints = texts.filter((text) => !dates.includes(text)).map((text) => `${file}: ${text}`);
    return [...(dates.length === 0 ? [] : [`${file} expires on ${dates.join(', ')}`]), ...complaints];
  });
  return `${placeOfExpiring(listener)} (${listener.protocol}): ${expiries.join('; ')}`;
};
