/**
 * Formats a shovel's or link's timestamp like rabbitmqctl: `2026-11-28 04:30:02`. HTTP omits the hour's leading zero
 * (`~w` in rabbit_mgmt_format, `~2..0B` in the CLI plugins).
 */
export const formatLastChanged = (timestamp: string): string => timestamp.replace(/ (\d):/, ' 0$1:');
