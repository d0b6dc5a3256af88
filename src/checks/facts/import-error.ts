import { decodeReason } from '../../api/status-errors.ts';
import { shownName, visible } from '../../format/visible.ts';
import { hideInLog } from '../../text/hide-secrets.ts';

/** Puts the Erlang term with which an import of definitions ends a boot into words. Undefined for any other term. */
export function importErrorInWords(term: string): string | undefined {
  const error = term.replace(/^\{failed_to_import_definitions,\s*(?:<<)?".*?"(?:>>)?,\s*(.*)\}$/, '$1');
  if (error === 'not_json') return 'the file is not valid JSON';
  if (error === 'invalid_definitions_file')
    return 'some of its queues, exchanges or bindings name no virtual host, as in the export of one virtual host';
  if (error.startsWith('{vhost_limit_exceeded,'))
    return 'its queues exceed max-queues of their virtual host, so raise that limit or remove queues';
  if (!error.startsWith('<<"')) return undefined;
  // The broker prints its message as a term, and the log prints that as a term again.
  const decoded = hideInLog(decodeReason(decodeReason(error.replace(/\/utf8(?=>>)/g, ''))), []);
  const [, said = decoded, place] = /^Validation failed\s+(.*)\n \((.*)\)$/s.exec(decoded) ?? [];
  const words = said
    .replace(/\s+/g, ' ')
    .replace(/^\{not_base64,.*/, 'the password hash of a user is not in Base64')
    // The values of settings may be secrets.
    .replace(/\[\{<<".*\}\]/, (list) => Array.from(list.matchAll(/\{<<"(.*?)">>,/g), ([, key]) => key).join(', '))
    .replace(/<<(".*?")>>/g, '$1')
    .replace(/^\{([a-z_]+), ?(.*)\}$/, (_, name: string, rest: string) => `${name.replaceAll('_', ' ')} ${rest}`)
    .replace(/^[a-z_]+: /, '');
  return visible(place === undefined ? words : `${objectAt(place, said)}: ${words}`).trim();
}

/** Later versions label the virtual host, the component of a parameter, and the name. Earlier ones join them with slashes. */
function objectAt(place: string, said: string): string {
  const unknown = /^component (\S+) not found/.exec(said)?.[1];
  const components = `shovel|federation-upstream(?:-set)?|vhost-limits|operator_policy${unknown ? `|${RegExp.escape(unknown)}` : ''}`;
  const forms = [
    'vhost: "(?<vhost>.*?)" (?:/ component: "(?<kind>.*?)" / )?key: "',
    `(?<vhost>.+)/(?<kind>${components})/`,
    '(?<vhost>.+)/',
  ];
  const found = forms.map((form) => new RegExp(`^${form}(?<name>.+?)"?$`, 's').exec(place)?.groups).find(Boolean);
  const { vhost = '/', kind, name = place } = found ?? {};
  return `${kind === undefined ? 'policy' : `${kind} parameter`} ${shownName(name)} in virtual host ${shownName(vhost)}`;
}
