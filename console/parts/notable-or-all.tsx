/** Switches a long list between its notable rows and all of them. */

interface Props {
  readonly label: string;
  readonly all: number;
  readonly isAll: boolean;
  readonly onChoose: (isAll: boolean) => void;
}

export const NotableOrAll = ({ label, all, isAll, onChoose }: Props) => (
  <div class="choice" role="group" aria-label={label}>
    <button type="button" aria-pressed={!isAll} onClick={() => onChoose(false)}>
      Notable
    </button>
    <button type="button" aria-pressed={isAll} onClick={() => onChoose(true)}>
      All {all}
    </button>
  </div>
);
