import type { Survey } from '../survey.js';

/** Removes these nodes from the members' views, so that a joining or leaving node does not count as a disagreement. */
export function withoutNodes(survey: Survey, names: readonly string[]): Survey {
  const members = survey.members.map(({ view, ...member }) => ({
    ...member,
    view: view
      ?.filter(({ name = '' }) => !names.includes(name))
      .map(({ partitions, ...node }) => ({
        ...node,
        ...(partitions !== undefined && { partitions: partitions.filter((other) => !names.includes(other)) }),
      })),
  }));
  return { ...survey, members };
}
