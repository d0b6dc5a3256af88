import { hideInJson, hideInLog, hideKnown, hideSecrets } from '../text/hide-secrets.ts';
import type { BundleFile } from './node-files.ts';

export interface Masks {
  /** True if a secret stays in the files, because it is also a name or a fixed word there. */
  readonly keepsWord: boolean;
  inText(text: string): string;
  inFile(file: BundleFile): string;
}

/**
 * Chooses how to hide each secret where no key marks it. A mask in familiar text, as in `***-server`, would spell the
 * secret out. So one that is among the `names` or the fixed text of the files stays, and any other word takes its line with it.
 */
export function chooseMasks(secrets: readonly string[], files: readonly BundleFile[], names: readonly string[]): Masks {
  const familiar = [...names, ...files.flatMap((file) => [file.path, fixedText(file)])].join('\n');
  // Shorter values, such as `1` or `no`, are everywhere.
  const known = [...new Set(secrets)].filter((secret) => secret.length >= 4);
  const kept = known.filter((secret) => /^[\w.@-]{1,16}$/.test(secret) && contains(familiar, [secret]));
  const hidden = known.filter((secret) => !kept.includes(secret));
  const words = hidden.filter((secret) => /^([\p{L}_-]{1,16}|\d{1,5})$/u.test(secret));
  const others = hidden.filter((secret) => !words.includes(secret));
  const hideLines = (text: string) => text.replace(/.+/g, (line) => (contains(line, words) ? '***' : line));
  const inText = (text: string) => hideLines(hideSecrets(hideKnown(text, others)));
  return {
    keepsWord: kept.length > 0,
    inText,
    inFile({ path, text, isLog }) {
      if (isLog) return hideLines(hideInLog(text, others));
      return path.endsWith('.json') ? hideInJson(hideInStrings(text, inText)) : inText(text);
    },
  };
}

const contains = (text: string, words: readonly string[]): boolean =>
  words.some((word) => text.includes(word) && hideKnown(text, [word]) !== text);

/** The parts of a file that never quote a secret: versions, status, passed checks, and the keys of JSON and settings. */
function fixedText({ path, text, isLog }: BundleFile): string {
  if (isLog) return '';
  if (/\/(versions|service)\.txt$/.test(path)) return text;
  if (path.endsWith('/status.json')) return hideInJson(text);
  return text.match(/^ *✓ .*|^ *"\w+":|^[\w.]+ *=/gm)?.join('\n') ?? '';
}

/** Hides secrets in each string of a JSON text by itself, so that the text stays valid. */
const hideInStrings = (json: string, hide: (text: string) => string): string =>
  json.replace(/"[^"\\]*(?:\\.[^"\\]*)*"/g, (literal) => JSON.stringify(hide(JSON.parse(literal))));
