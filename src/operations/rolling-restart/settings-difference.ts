import type { SettingChange } from '../../runs/records/plan.ts';
import { type ConfigFile, isHarmless } from '../../runs/trial/config-files.ts';
import { applicationKeysOf } from '../../versions/application-keys.ts';
import { type Setting, settingsOfConf, settingsOfTerms } from '../../versions/config-settings.ts';

/** Lists the settings that differ between two versions of a file, without a value that may be a secret. */
export function settingChanges(hasTerms: boolean, before: string, after: string): readonly SettingChange[] {
  const [old, now] = [valuesOf(hasTerms, before), valuesOf(hasTerms, after)];
  return [...new Set([...now.keys(), ...old.keys()])].flatMap((name) => {
    const [from, to] = [old.get(name), now.get(name)];
    if (from === to) return [];
    const shown = (value: string) => (isHarmless({ name, value }) ? value : '***');
    return { name, ...(from !== undefined && { from: shown(from) }), ...(to !== undefined && { to: shown(to) }) };
  });
}

function valuesOf(hasTerms: boolean, text: string): ReadonlyMap<string, string> {
  const all = (hasTerms ? settingsOfTerms(text) : settingsOfConf(text)).filter(hasPlainName);
  const values = new Map<string, string>();
  for (const { name, value } of all) {
    // A term that only encloses others would repeat their changes.
    if (hasTerms && all.some((inner) => inner.name.startsWith(`${name}.`))) continue;
    values.set(name, values.has(name) ? `${values.get(name)},${value}` : value);
  }
  return values;
}

/** In a broken line, the text before `=` may be a part of a password. */
const hasPlainName = ({ name }: Setting): boolean => /^[a-z][a-z\d_]*(\.[\w.$-]+)?$/.test(name);

/** A setting of the file `path` that has no effect because of the file `by`. */
export interface Overridden {
  readonly name: string;
  readonly path: string;
  readonly by: string;
  /** The key that `by` replaces as a whole, if it has Erlang terms. */
  readonly key?: string;
}

/** `confs` are in reading order, in which the last value wins. `terms` then replaces whole keys of an application. */
export function overriddenSettings(confs: readonly ConfigFile[], terms: ConfigFile | undefined): readonly Overridden[] {
  const keys = new Set(settingsOfTerms(terms?.content ?? '').map(({ name }) => name));
  const all = confs.flatMap(({ path, content }) =>
    settingsOfConf(content)
      .filter(hasPlainName)
      .map((setting) => ({ ...setting, path })),
  );
  return all.flatMap(({ name, value, path }): readonly Overridden[] => {
    const key = applicationKeysOf(name).find((one) => keys.has(one));
    if (terms !== undefined && key !== undefined) return [{ name, path, by: terms.path, key }];
    const last = all.findLast((other) => other.name === name);
    return last === undefined || last.value === value ? [] : [{ name, path, by: last.path }];
  });
}
