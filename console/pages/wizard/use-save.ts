/** Creates or updates the scenario and opens its page, or reports why the API server refused it. */
import { useState } from 'preact/hooks';
import type { ScenarioObject } from '../../../src/domain/records/scenario/facts.ts';
import { messageOf } from '../../live/requests.ts';
import { useLive } from '../../live/use-live.ts';
import { scenarioHref } from '../../route.ts';
import { type Form, formOf, formSpecOf, patchOf } from './form.ts';

export interface Save {
  readonly isSaving: boolean;
  readonly refusal: string | undefined;
  readonly save: (form: Form) => void;
}

export function useSave(before: ScenarioObject | undefined): Save {
  const { scenarios } = useLive();
  const [isSaving, setSaving] = useState(false);
  const [refusal, setRefusal] = useState<string>();
  const run = async (form: Form): Promise<void> => {
    const { namespace, name } = form;
    setSaving(true);
    setRefusal(undefined);
    try {
      await (before === undefined
        ? scenarios.create(namespace, name, formSpecOf(form))
        : scenarios.change(namespace, name, patchOf(formSpecOf(formOf(before)), formSpecOf(form))));
      location.hash = scenarioHref(form);
    } catch (error) {
      setRefusal(messageOf(error));
      setSaving(false);
    }
  };
  return { isSaving, refusal, save: (form) => void (isSaving || run(form)) };
}
