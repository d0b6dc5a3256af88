/** Supported login methods in OpenSSH's order, each with the option that disables it. */
const switches = {
  publickey: 'pubkeyauthentication',
  'keyboard-interactive': 'kbdinteractiveauthentication',
  password: 'passwordauthentication',
} as const;

export type LoginMethod = keyof typeof switches;

/** Returns the login methods that ssh_config allows, in its preferred order. `options` is the output of `ssh -G`. */
export function loginMethods(options: ReadonlyMap<string, readonly string[]>): readonly LoginMethod[] {
  const known = Object.keys(switches) as LoginMethod[];
  const preferred = options.get('preferredauthentications')?.[0]?.split(',') ?? known;
  const isOff = (method: LoginMethod) => ['no', 'false'].includes(options.get(switches[method])?.[0] ?? '');
  return preferred.flatMap((name) => known.filter((method) => method === name && !isOff(method)));
}
