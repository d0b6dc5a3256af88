/** The variable from which a Compose file takes the version in the image's tag. */
export const versionVariable = 'RABBITMQ_VERSION';

/** Returns `4.1` for `rabbitmq:4.1-management`. */
export const versionInTag = (image: string): string | undefined =>
  /^[^@]*:(\d+(?:\.\d+){0,2}(?:-(?:alpha|beta|rc)\.\d+)?)(?:-[\w.-]*)?$/.exec(image)?.[1];
