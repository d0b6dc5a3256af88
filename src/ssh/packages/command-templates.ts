import type { Host } from '../host.js';

/** The operator's commands for tarballs, containers and other installations: argv templates with {node}, {host}, {version}. */
export interface CommandTemplates {
  /** Not set for a restart. */
  readonly install?: readonly string[];
  readonly stop: readonly string[];
  readonly start: readonly string[];
  /** Prints the version that is installed, and nothing else. */
  readonly version: readonly string[];
  /** Downloads what `install` needs. */
  readonly stage?: readonly string[];
  /** Run locally or on each node's machine. Commands that need root must call sudo themselves. */
  readonly where: 'local' | 'node';
}

/** Substitutes the placeholders in each argument of a template. */
export function fillTemplate(argv: readonly string[], node: string, version = ''): string[] {
  const host = node.replace(/^[^@]*@/, '');
  return argv.map((word) =>
    word.replaceAll('{node}', node).replaceAll('{host}', host).replaceAll('{version}', version),
  );
}

export interface TemplateTarget {
  /** Where the templates run. */
  readonly runner: Host;
  /** The broker's machine; undefined if the templates run locally and the node is remote. */
  readonly machine?: Host;
  readonly node: string;
  readonly templates: CommandTemplates;
}
