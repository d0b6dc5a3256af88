// What happens to a client that declares a converted queue again (rabbit_amqqueue: augment_declare_args and
// assert_equivalence).
import { hasFeature } from '../../versions/capabilities.ts';

export const relaxedCheckSetting = 'quorum_queue.property_equivalence.relaxed_checks_on_redeclaration';

export interface RedeclarationContext {
  readonly version: string;
  /** Of the virtual host that has the converted queues. Undefined if it has none. */
  readonly defaultQueueType?: string | undefined;
  /** Whether `relaxedCheckSetting` is on for all nodes. Undefined if unknown. */
  readonly relaxedCheck?: boolean | undefined;
}

/** How a client declares the queue. `old arguments`: the type fits, but it still sends x-queue-mode or x-max-priority. */
export const declarations = ['passive', 'quorum', 'no type', 'classic', 'old arguments'] as const;
export type Declaration = (typeof declarations)[number];

/** `refused` is error 406, which closes the channel. `unknown` depends on `relaxedCheckSetting`. */
export type RedeclarationOutcome = 'accepted' | 'refused' | 'unknown';

/** Returns the broker's answer to a client that declares a converted queue. */
export function redeclarationOutcome(declaration: Declaration, context: RedeclarationContext): RedeclarationOutcome {
  const { version, defaultQueueType, relaxedCheck } = context;
  if (declaration === 'passive' || declaration === 'quorum') return 'accepted';
  if (declaration === 'old arguments') return hasFeature(version, 'default_queue_type') ? 'accepted' : 'refused';
  const filledIn = defaultQueueType ?? (hasFeature(version, 'implicit_classic_type') ? 'classic' : undefined);
  const type = declaration === 'classic' ? 'classic' : filledIn;
  if (type === 'quorum') return 'accepted';
  if (type !== 'classic' || !hasFeature(version, 'relaxed_redeclaration')) return 'refused';
  if (relaxedCheck === undefined) return 'unknown';
  return relaxedCheck ? 'accepted' : 'refused';
}

/**
 * Returns the default queue type that a run gives to the virtual host with the converted queues, or undefined to leave
 * it. `classic` keeps later queues as their authors tested them, and needs the relaxed check. `quorum` would lock out
 * the clients of durable queues that stay classic.
 */
export function defaultQueueTypeToSet(
  { version, defaultQueueType, relaxedCheck }: RedeclarationContext,
  { isNewVhost, leavesDurableClassic, chosen }: DefaultTypeFacts,
): DefaultQueueType | undefined {
  if (!hasFeature(version, isNewVhost ? 'default_queue_type' : 'queue_type_of_vhost_over_http')) return undefined;
  const now = isNewVhost ? undefined : defaultQueueType;
  const wanted = chosen ?? (relaxedCheck === true ? undefined : 'quorum');
  if (wanted === 'classic' || (wanted === 'quorum' && !leavesDurableClassic))
    return now === wanted ? undefined : wanted;
  return relaxedCheck === true && now === undefined ? 'classic' : undefined;
}

export type DefaultQueueType = 'classic' | 'quorum';

interface DefaultTypeFacts {
  readonly isNewVhost: boolean;
  readonly leavesDurableClassic: boolean;
  readonly chosen?: DefaultQueueType | undefined;
}

export interface ClientAdvice {
  readonly declaration: Declaration;
  readonly outcome: RedeclarationOutcome;
  /** The way that lets such clients work unchanged. */
  readonly way: 'in place' | 'new virtual host' | 'upgrade first';
  /** A sentence. Absent if the declaration is accepted. */
  readonly advice?: string;
}

/** True if `relaxedCheckSetting` can help clients that declare without a type. */
export const canRelaxUntyped = (version: string): boolean => hasFeature(version, 'queue_type_of_vhost_over_http');

/** Returns the outcome for each kind of client, and the way that suits it. `context` is the state after the run. */
export const adviseClients = (context: RedeclarationContext): readonly ClientAdvice[] =>
  declarations.map((declaration) => {
    const outcome = redeclarationOutcome(declaration, context);
    const { way, advice } = wayFor(declaration, context.version);
    return { declaration, outcome, way, ...(outcome !== 'accepted' && advice !== undefined && { advice }) };
  });

function wayFor(declaration: Declaration, version: string): Pick<ClientAdvice, 'way' | 'advice'> {
  const upgrade = (change: string) =>
    ({ way: 'upgrade first', advice: `${change}, or upgrade to 3.11.17 or later first.` }) as const;
  const relax = `${relaxedCheckSetting} = true on every node.`;
  if (declaration === 'classic')
    return hasFeature(version, 'relaxed_redeclaration')
      ? { way: 'in place', advice: `Set ${relax}` }
      : upgrade('Declare x-queue-type=quorum');
  if (declaration !== 'no type')
    return redeclarationOutcome(declaration, { version }) === 'accepted'
      ? { way: 'in place' }
      : upgrade('Remove these arguments');
  if (canRelaxUntyped(version)) return { way: 'in place', advice: `Set ${relax}` };
  return hasFeature(version, 'default_queue_type')
    ? {
        way: 'new virtual host',
        advice: 'Move all queues with --into: only a new virtual host can get the default queue type quorum.',
      }
    : upgrade('Declare x-queue-type=quorum');
}
