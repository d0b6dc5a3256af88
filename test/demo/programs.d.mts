export function brokerSource(): { readonly conda?: string; readonly server?: string } | undefined;
export const whatToInstall: string;
