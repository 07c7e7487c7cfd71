/** Step 1 of the wizard: the objectives and the regions. */
import type { RegionObject } from '../../../src/domain/records/scenario/facts.ts';
import { described, Field, type FieldProps, NO_CHOICE, Select } from '../../parts/field.tsx';
import { type Amount, UNITS, type Unit } from './amount.ts';
import { eligible, type Form, type Problems } from './form.ts';

export interface StepProps {
  readonly form: Form;
  readonly onForm: (changes: Partial<Form>) => void;
  readonly problems: Problems;
}

interface Props extends StepProps {
  readonly regions: readonly RegionObject[];
  /** Whether the scenario is new. The name and namespace of an existing scenario cannot change. */
  readonly isNew: boolean;
}

export function Objectives({ regions, isNew, ...step }: Props) {
  const { form, onForm, problems } = step;
  const { source, recovery } = form;
  const length = (id: 'rpo' | 'rto', help: string) => (
    <Length
      id={id}
      label={id.toUpperCase()}
      help={help}
      value={form[id]}
      onValue={(value) => onForm({ [id]: value })}
      problem={problems[id]}
    />
  );
  const own = regions.filter(({ status }) => status.objective === true).map(({ name }) => name);
  return (
    <div class="fields">
      {length('rpo', 'Recovery point objective: the maximum acceptable data loss')}
      {length('rto', 'Recovery time objective: the maximum acceptable downtime')}
      <Region
        id="source"
        label="Source region"
        help="Where the application runs"
        value={source}
        regions={eligible(regions)}
        onValue={(name) => onForm({ source: name, ...(recovery === name ? { recovery: '' } : {}) })}
        problem={problems.source}
      />
      <Region
        id="recovery"
        label="Recovery region"
        help={
          own.length === 0
            ? 'Where the application is recovered'
            : `Not ${own.join(', ')}: Antipode runs there, and must survive the failure of either region`
        }
        value={recovery}
        regions={eligible(regions).filter(({ name }) => name !== source)}
        onValue={(name) => onForm({ recovery: name })}
        problem={problems.recovery}
      />
      {isNew && (
        <NameField
          id="namespace"
          label="Namespace of the scenario"
          help="In the objective cluster; the regions must admit it. Anyone with write access to it can change the scenario"
          {...step}
        />
      )}
    </div>
  );
}

interface InputProps<Value> extends FieldProps {
  readonly value: Value;
  readonly onValue: (value: Value) => void;
}

type NameProps = StepProps & { readonly id: 'name' | 'namespace' } & Record<'label' | 'help', string>;

export const NameField = ({ id, label, help, form, onForm, problems }: NameProps) => (
  <Field id={id} label={label} help={help} problem={problems[id]}>
    <input
      {...described(id, problems[id])}
      value={form[id]}
      autocapitalize="none"
      spellcheck={false}
      onInput={(event) => onForm({ [id]: event.currentTarget.value.trim() })}
    />
  </Field>
);

const unitOf = (text: string): Unit => UNITS.find((one) => one === text) ?? 'minutes';

const Length = ({ id, label, help, value, onValue, problem }: InputProps<Amount>) => (
  <Field id={id} label={label} help={help} problem={problem}>
    <span class="length">
      <input
        {...described(id, problem)}
        inputMode="decimal"
        value={value.number}
        onInput={(event) => onValue({ ...value, number: event.currentTarget.value })}
      />
      <Select
        aria-label={`${label}: unit`}
        value={value.unit}
        onValue={(unit) => onValue({ ...value, unit: unitOf(unit) })}
        options={UNITS.map((unit) => [unit, unit])}
      />
    </span>
  </Field>
);

interface RegionProps extends InputProps<string> {
  readonly regions: readonly RegionObject[];
}

const optionOf = ({ name, status: { verdict = 'Unknown' } }: RegionObject) =>
  [name, verdict === 'Healthy' ? name : `${name} (${verdict})`] as const;

const Region = ({ id, label, help, value, regions, onValue, problem }: RegionProps) => (
  <Field id={id} label={label} help={help} problem={problem}>
    <Select
      {...described(id, problem)}
      value={value}
      onValue={onValue}
      options={[NO_CHOICE, ...regions.map(optionOf)]}
    />
  </Field>
);
