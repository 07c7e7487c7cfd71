/** Opens the wizard for an existing scenario. */
import { useWorld } from '../../live/use-live.ts';
import { Missing } from '../missing.tsx';
import { Wizard } from './wizard.tsx';

export function Change({ namespace, name }: { readonly namespace: string; readonly name: string }) {
  const scenario = useWorld().scenarios.find((one) => one.namespace === namespace && one.name === name);
  return scenario === undefined ? (
    <Missing what="DRScenario" namespace={namespace} name={name} />
  ) : (
    <Wizard scenario={scenario} />
  );
}
