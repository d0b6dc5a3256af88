import { shorten } from '../../../src/format/prose.ts';
import { visible } from '../../../src/format/visible.ts';
import type { DisplayStyle } from '../../../src/runs/progress/renderer.ts';

export const commands = {
  resume: 'rabbitctl -C prod rolling-upgrade resume',
  abort: 'rabbitctl -C prod rolling-upgrade abort',
  status: 'rabbitctl -C prod rolling-upgrade status',
};

export const plainLook: DisplayStyle = { colour: false, visible, shorten, commands };
export const colourLook: DisplayStyle = { ...plainLook, colour: true };
