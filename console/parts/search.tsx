/** A search field that filters the content below it. */

interface Props {
  /** The label for screen readers. */
  readonly label: string;
  readonly hint: string;
  readonly value: string;
  readonly onValue: (value: string) => void;
}

export const Search = ({ label, hint, value, onValue }: Props) => (
  <label class="search">
    <span class="hidden">{label}</span>
    <input
      type="search"
      placeholder={hint}
      value={value}
      onInput={(event) => onValue(event.currentTarget.value)}
    />
  </label>
);
