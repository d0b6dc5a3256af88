// The names of what `health --probe` creates. Other checks and comparisons leave these objects out.

/** The virtual host for the probes of users who are no administrators, and so cannot create a temporary one. */
export const preparedVhost = 'rabbitctl-probe';

/** Names a probe's virtual host, and begins the names of its queues. The probe gives up at `deadline`, in ms since 1970. */
export const newProbeId = (deadline: number): string =>
  `${preparedVhost}-${Math.ceil(deadline / 1000)}-${crypto.randomUUID().slice(0, 8)}`;

/** Returns the probe to which a virtual host or a queue belongs, if any. */
export const probeIdOf = (name = ''): string | undefined =>
  /^rabbitctl-probe-\d{10,}-[\da-f]{8}(?=\.|$)/.exec(name)?.[0];

export const isProbeVhost = (name: string | undefined): boolean => name !== undefined && probeIdOf(name) === name;

export const deadlineOf = (id: string): number => Number(id.split('-')[2]) * 1000;
