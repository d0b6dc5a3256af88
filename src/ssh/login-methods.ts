/** Supported login methods in OpenSSH's order, each with the option that disables it. */
const methodOptions = {
  publickey: 'pubkeyauthentication',
  'keyboard-interactive': 'kbdinteractiveauthentication',
  password: 'passwordauthentication',
} as const;

export type LoginMethod = keyof typeof methodOptions;

/** Returns the login methods that ssh_config allows, in its preferred order. `options` is the output of `ssh -G`. */
export function loginMethods(options: ReadonlyMap<string, readonly string[]>): readonly LoginMethod[] {
  const supported = Object.keys(methodOptions) as LoginMethod[];
  const preferred = options.get('preferredauthentications')?.[0]?.split(',') ?? supported;
  const isOff = (method: LoginMethod) => ['no', 'false'].includes(options.get(methodOptions[method])?.[0] ?? '');
  return preferred.flatMap((name) => supported.filter((method) => method === name && !isOff(method)));
}
