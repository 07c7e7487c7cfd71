/** Shows the scenario as a YAML manifest, for users who keep it in Git. */

import { dump } from 'js-yaml';
import { useState } from 'preact/hooks';
import type { DRScenarioSpec } from '../../../src/api/v1alpha1/dr-scenario.ts';
import { Button } from '../../parts/button.tsx';
import { Section } from '../../parts/section.tsx';
import { type Form, manifestOf } from './form.ts';

interface Props {
  readonly form: Form;
  readonly spec: DRScenarioSpec;
  readonly isNew: boolean;
}

export function Manifest({ form, spec, isNew }: Props) {
  const [isCopied, setCopied] = useState(false);
  const text = dump(manifestOf(form, spec), { lineWidth: 100, noRefs: true });
  const copy = async (): Promise<void> => {
    await navigator.clipboard.writeText(text);
    setCopied(true);
  };
  return (
    <Section id="manifest" title="Manifest">
      <p class="quiet">
        {isNew
          ? 'Apply it here, or copy it into Git. The result is the same.'
          : 'If this scenario is managed in Git, change it there. The next sync would undo a change made here.'}
      </p>
      {/* biome-ignore lint/a11y/noNoninteractiveTabindex: a scrollable region must be reachable by keyboard */}
      <pre tabIndex={0} aria-label="Manifest as YAML">
        {text}
      </pre>
      <div class="buttons">
        <Button onClick={() => void copy()}>{isCopied ? 'Copied' : 'Copy'}</Button>
      </div>
    </Section>
  );
}
