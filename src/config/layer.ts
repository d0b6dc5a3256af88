import type { TlsVersion } from '../api/api-settings.ts';
import type { ThresholdName, ThresholdValues } from './health-thresholds.ts';

/** A value, and where it came from: `flag --url`, `environment RABBITCTL_URL`, `clusters.prod in FILE:7`, `built in`. */
export interface Setting<T> {
  readonly value: T;
  readonly origin: string;
}

/** A program that prints the value. */
export interface CommandSource {
  readonly from: 'command';
  readonly argv: readonly string[];
}

/** A user name, or the command that prints it at the first request. */
export type UsernameSource = string | CommandSource;

/** The source of a secret stored outside the command line and the config file. */
export type SecretSource =
  | { readonly from: 'environment'; readonly variable: string }
  | { readonly from: 'file'; readonly file: string }
  | CommandSource;

/** The source of a password. It is read lazily, at the first request. */
export type PasswordSource =
  | SecretSource
  | { readonly from: 'text'; readonly text: string }
  | { readonly from: 'stdin' }
  | { readonly from: 'prompt' };

/** The source of a bearer token. */
export type TokenSource = SecretSource | { readonly from: 'oauth'; readonly client: OAuthClient };

/** Settings of an OAuth 2 client: its identity and the access it requests. */
export interface OAuthClient {
  /** `client_credentials` for a service with its own secret, `device_code` for a person with a browser. */
  readonly flow: 'client_credentials' | 'device_code';
  /** Base URL for OpenID Connect Discovery. Without it, the endpoint URLs must be given. */
  readonly issuer?: string;
  readonly tokenUrl?: string;
  readonly deviceUrl?: string;
  readonly clientId: string;
  readonly clientSecret?: SecretSource;
  /** Where the secret is sent: in the header, which every server must support, or in the form. */
  readonly clientAuth: 'basic' | 'post';
  readonly scopes: readonly string[];
  readonly audience?: string;
  /** PEM file of the CA that signed the token server's certificate. */
  readonly ca?: string;
}

/** Settings for a node's HTTP API. */
export interface ApiValues {
  /** May hold `{host}`, the host part of the node's name. */
  readonly url: string;
  /** Replaces the URL's port: for nodes that share a machine. */
  readonly port: number;
  readonly username: UsernameSource;
  readonly password: PasswordSource;
  readonly token: TokenSource;
  readonly ca: string;
  readonly cert: string;
  readonly key: string;
  readonly serverName: string;
  readonly tlsMinVersion: TlsVersion;
  /** `none` bypasses the environment's proxy. */
  readonly proxy: string;
  readonly tunnel: boolean;
  /** Reach the API of a pod through `kubectl port-forward`. */
  readonly portForward: boolean;
}

/** Settings for reaching a node's machine. */
export interface SshValues {
  readonly host: string;
  readonly port: number;
  readonly user: string;
  readonly jump: string;
  readonly sudo: boolean;
  readonly exactOutput: boolean;
  readonly identity: readonly string[];
  readonly knownHosts: readonly string[];
  readonly configFile: string;
  readonly acceptNewHostKeys: boolean;
  /** argv prefix that runs a command inside a container. */
  readonly exec: readonly string[];
}

/** Maximum timeout in seconds (11 days). It fits in a Node.js timer, which fires after 1 ms on overflow. */
export const maxTimeoutSeconds = 1_000_000;

export interface GeneralValues {
  /** Seconds. */
  readonly timeout: number;
  readonly apiOnly: boolean;
  readonly longnames: boolean;
}

/** Thresholds and other settings of `health`. */
export type HealthValues = { readonly [Name in ThresholdName]: ThresholdValues } & {
  /** Checks to skip. */
  readonly skip: readonly string[];
  /** The only virtual hosts to check. */
  readonly vhosts: readonly string[];
};

export type PartialSettings<T> = { readonly [K in keyof T]?: Setting<T[K]> };

/** One source of settings: the flags, the environment or a section of the config file. */
export interface Layer {
  readonly api: PartialSettings<ApiValues>;
  readonly ssh: PartialSettings<SshValues>;
  readonly general: PartialSettings<GeneralValues>;
  /** Set only by the config file; the matching flags belong to the `health` command. */
  readonly health?: PartialSettings<HealthValues>;
}

export const emptyLayer: Layer = { api: {}, ssh: {}, general: {} };

/** Pairs each value with its origin and omits undefined values. */
export function withOrigins<T>(
  origin: (key: keyof T) => string,
  values: { readonly [K in keyof T]?: T[K] | undefined },
): PartialSettings<T> {
  const entries = (Object.entries(values) as [keyof T, unknown][]).filter(([, value]) => value !== undefined);
  return Object.fromEntries(entries.map(([key, value]) => [key, { value, origin: origin(key) }])) as PartialSettings<T>;
}
