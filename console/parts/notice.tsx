/** A highlighted message with an icon for its severity. */
import type { ComponentChildren } from 'preact';
import { Icon, type Mark } from './state.tsx';

export const Notice = ({ mark, children }: { mark: Mark; children: ComponentChildren }) => (
  <div class={`problem ${mark}`}>
    <Icon mark={mark} />
    <div>{children}</div>
  </div>
);
