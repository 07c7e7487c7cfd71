/** Messages from the cluster, and notices that highlight them with an icon for their severity. */
import type { ComponentChildren, ComponentProps } from 'preact';
import { staleNotice } from '../../src/domain/executions/liveness/liveness.ts';
import { useWorld } from '../live/use-live.ts';
import { formatMessage } from './names.ts';
import { Icon, type Mark } from './state.tsx';

export const Notice = ({ mark, children }: { mark: Mark; children: ComponentChildren }) => (
  <div class={`problem ${mark}`}>
    <Icon mark={mark} />
    <div>{children}</div>
  </div>
);

/** Why an action has failed. Renders nothing without a message. */
export const ErrorMessage = ({ text, as: Tag = 'p' }: { text: string | undefined; as?: 'p' | 'span' }) =>
  text === undefined ? null : (
    <Tag class="error" role="alert">
      <Message text={text} />
    </Tag>
  );

/** A message from the cluster. It is isolated, so that right-to-left text in it cannot reorder its surroundings. */
export const Message = ({ text }: { text: string }) => <bdi>{formatMessage(text)}</bdi>;

export const Paragraph = ({ text, class: name }: { text: string; class?: string }) => (
  <p class={name}>
    <Message text={text} />
  </p>
);

export const Paragraphs = ({ texts }: { texts: readonly string[] }) => (
  <>
    {texts.map((text) => (
      <Paragraph key={text} text={text} />
    ))}
  </>
);

export const Messages = ({ texts, ...list }: { texts: readonly string[] } & ComponentProps<'ul'>) => (
  <ul {...list}>
    {texts.map((text) => (
      <li key={text}>
        <Message text={text} />
      </li>
    ))}
  </ul>
);

/** Opens every page and dialog while an operator is not running. */
export function StaleNotice() {
  const { liveness } = useWorld();
  const notice = liveness && staleNotice(liveness);
  if (notice === undefined) return null;
  return (
    <Notice mark="bad">
      <p>
        {/* The rest contains an age, which a screen reader would announce at each change. */}
        <strong role="alert">This information is stale:</strong> <bdi>{notice.message}</bdi>.{' '}
        {notice.consequence}
      </p>
      {notice.steps.map(({ purpose, command }) => (
        <p key={command}>
          {purpose}: <code>{command}</code>
        </p>
      ))}
    </Notice>
  );
}
