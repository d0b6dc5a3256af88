import { visible } from '../../format/visible.js';

/** Escapes untrusted text for HTML content and attributes, including control characters. */
export const escapeHtml = (text: string): string =>
  visible(text).replaceAll(/[&<>"']/g, (character) => entities[character] ?? character);

const entities: Readonly<Record<string, string>> = {
  '&': '&amp;',
  '<': '&lt;',
  '>': '&gt;',
  '"': '&quot;',
  "'": '&#39;',
};

/** Formats a time as `2026-11-30 12:03:41`, in UTC because the reader may be in another time zone. */
export const formatUtc = (time: number): string => new Date(time).toISOString().slice(0, 19).replace('T', ' ');
