/** Headings: one `h1` per page, which receives the focus on navigation, and one `h2` per section. */
import type { ComponentChildren } from 'preact';
import { useState } from 'preact/hooks';

interface Props {
  readonly id: string;
  readonly title: string;
  readonly aside?: ComponentChildren;
  readonly children: ComponentChildren;
}
export const Section = ({ id, title, aside, children }: Props) => (
  <section id={id} aria-labelledby={`${id}-title`}>
    <header class="section-head">
      <h2 id={`${id}-title`}>{title}</h2>
      {aside !== undefined && <div class="aside">{aside}</div>}
    </header>
    {children}
  </section>
);

export const Title = ({ children }: { children: ComponentChildren }) => <h1 tabIndex={-1}>{children}</h1>;

interface CollapsibleProps extends Props {
  /** One line that describes the content. It is always visible. */
  readonly summary: ComponentChildren;
  /** Expands the section until the user collapses it. */
  readonly needsAttention?: boolean;
}

/** A section whose content is rendered only while it is expanded. */
export function CollapsibleSection(props: CollapsibleProps) {
  const { id, title, summary, aside, needsAttention = false, children } = props;
  const [choice, setChoice] = useState<boolean>();
  const isExpanded = choice ?? needsAttention;
  return (
    <section id={id} class="collapsible" aria-labelledby={`${id}-title`}>
      <header class="section-head">
        <h2 id={`${id}-title`}>
          <button type="button" aria-expanded={isExpanded} onClick={() => setChoice(!isExpanded)}>
            {title}
          </button>
        </h2>
        <span class="summary quiet">{summary}</span>
        {isExpanded && aside !== undefined && <div class="aside">{aside}</div>}
      </header>
      {isExpanded && children}
    </section>
  );
}

/** The page for an object that is not among those that were listed. */
export const Missing = ({ what, namespace, name }: { what: string; namespace: string; name: string }) => (
  <header class="page-head">
    <Title>
      {what} {name} not found
    </Title>
    <p>
      It does not exist in namespace <bdi>{namespace}</bdi>, or you may not read it.{' '}
      <a href="#/">See all scenarios</a>
    </p>
  </header>
);
