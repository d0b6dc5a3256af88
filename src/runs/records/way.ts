import type { PolicyKind } from '../../api/policies.ts';
import type { Override } from '../../cluster/stored-runs/run-options.ts';
import { counted } from '../../format/prose.ts';
import type { ConversionChoices } from '../../run-options/conversion.ts';

/** The confirmed work of an upgrade in several hops. It holds no progress: the cluster shows that. */
export interface Way {
  readonly steps: readonly WayStep[];
  /** The options `--allow-…` that the run began with. Unlike those of `resume`, they apply to every step. */
  readonly overrides: readonly Override[];
}

export type WayStep = FlagsStep | Hop | PluginStep | RelaxStep | MigrationStep | PoliciesStep | RestartStep;

interface Step {
  /** The RabbitMQ version that the cluster runs when the step begins. */
  readonly from: string;
  /** What the plan says about the step. */
  readonly details: readonly string[];
}

/** Enables the feature flags that are off before the first hop. */
export interface FlagsStep extends Step {
  readonly state: 'flags';
  readonly flags: readonly string[];
}

export interface Hop extends Step {
  readonly state: 'hop';
  /** The RabbitMQ version. */
  readonly to: string;
  /** The value of `--to` for its run: the package version, if it is known. */
  readonly target: string;
  /** The Erlang version that is expected afterwards. */
  readonly erlang?: string | undefined;
  /** The value of `--erlang` for its run. */
  readonly wantedErlang?: string | undefined;
  /** The feature flags that must be on before it. */
  readonly requiredFlags: readonly string[];
  /** It enables khepri_db after its last node. */
  readonly khepri: boolean;
  /** It installs the file of `--put`. */
  readonly put?: true;
}

/** A rolling restart that a later step needs. */
export interface RestartStep extends Step, Pick<Hop, 'put'> {
  readonly state: 'restart';
}

export interface PluginStep extends Step {
  readonly state: 'shovel-plugin';
}

export interface RelaxStep extends Step {
  readonly state: 'relaxed-check';
  /** The files that it writes. */
  readonly files: readonly string[];
}

export interface MigrationStep extends Step {
  readonly state: 'migrate';
  readonly vhost: string;
  /** The number of queues to convert. */
  readonly queues: number;
  /** The policies that it adds for the converted queues. */
  readonly policies?: readonly PolicyId[];
  /** The predicted time without clients. */
  readonly outageSeconds?: number | undefined;
  readonly conversion: ConversionChoices;
  /** The operator has chosen the default queue type quorum, and the plan has found it possible. */
  readonly setsQuorum?: true;
}

/** Ends the mirroring in these policies. */
export interface PoliciesStep extends Step {
  readonly state: 'policies';
  /** `replacements` names the policies that take the place of each. */
  readonly policies: readonly (PolicyId & { readonly replacements: readonly string[] })[];
}

export interface PolicyId {
  readonly kind: PolicyKind;
  readonly vhost: string;
  readonly name: string;
}

/** `upgrade 3.13.7 → 4.2.5`. */
export function stepTitle(step: WayStep): string {
  switch (step.state) {
    case 'flags':
      return `enable ${counted(step.flags.length, 'feature flag')}`;
    case 'hop':
      return `upgrade ${step.from} → ${step.to}`;
    case 'restart':
      return `restart the nodes on ${step.from}`;
    case 'shovel-plugin':
      return 'enable the plugin rabbitmq_shovel';
    case 'relaxed-check':
      return 'turn on the relaxed check, without a restart';
    case 'migrate':
      return `convert the mirrored queues of virtual host ${step.vhost}`;
    case 'policies':
      return 'end the mirroring in the old policies';
  }
}
