export function lacks(...programs: readonly string[]): string | undefined;
export function brokerSource():
  | { readonly conda?: string; readonly server?: string; readonly apt?: string }
  | undefined;
export function whatToInstall(): string;
