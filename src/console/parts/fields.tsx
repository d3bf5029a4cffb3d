/** Labelled form fields. */
import type { ComponentChildren, JSX } from 'preact';
import { useId } from 'preact/hooks';

interface LabelProps {
  readonly label: string;
  readonly hint?: ComponentChildren;
}

interface ControlAttributes {
  readonly id: string;
  readonly 'aria-describedby'?: string;
}

interface FieldProps extends LabelProps {
  /** Renders the labelled element, which needs the attributes in `controlAttributes`. */
  children(controlAttributes: ControlAttributes): ComponentChildren;
}

export function Field({ label, hint, children }: FieldProps): JSX.Element {
  const id = useId();
  return (
    <div class="field">
      <label for={id}>{label}</label>
      {children({ id, ...(hint === undefined ? {} : { 'aria-describedby': `${id}-hint` }) })}
      {hint !== undefined && <small id={`${id}-hint`}>{hint}</small>}
    </div>
  );
}

interface TextFieldProps extends LabelProps {
  readonly type?: 'text' | 'number' | 'password' | 'datetime-local';
  readonly min?: number | string;
  readonly step?: string;
  readonly placeholder?: string;
  readonly required?: boolean;
  readonly class?: string;
  /** Suggested values. The user can also enter any other value. */
  readonly suggestions?: readonly string[];
  readonly value: string;
  onChange(value: string): void;
}

/** Says what is wrong with the text of a field for numbers. An empty text has no problem. */
export function findNumberProblem(
  text: string,
  min: number | string = 0,
  step = '1',
): string | undefined {
  const number = Number(text);
  const allowsFractions = step === 'any';
  const isValid = number >= Number(min) && (allowsFractions || Number.isSafeInteger(number));
  if (text === '' || isValid) return undefined;

  return `Write a ${allowsFractions ? '' : 'whole '}number, ${min} or more`;
}

export function TextField({
  label,
  hint,
  value,
  suggestions,
  onChange,
  ...attributes
}: TextFieldProps): JSX.Element {
  const { type, min, step } = attributes;
  const problem =
    type === 'number' && min !== undefined ? findNumberProblem(value, min, step) : undefined;

  return (
    <Field label={label} hint={hint}>
      {(controlAttributes) => (
        <>
          <input
            {...({
              ...attributes,
              ...(suggestions && { list: `${controlAttributes.id}-list` }),
            } as JSX.IntrinsicElements['input'])}
            {...controlAttributes}
            value={value}
            onInput={(event) => onChange(event.currentTarget.value)}
            spellcheck={false}
            autocomplete="off"
          />
          {problem !== undefined && (
            <small class="bad" role="alert">
              {problem}
            </small>
          )}
          {suggestions !== undefined && (
            <datalist id={`${controlAttributes.id}-list`}>
              {suggestions.map((suggestion) => (
                <option key={suggestion} value={suggestion} />
              ))}
            </datalist>
          )}
        </>
      )}
    </Field>
  );
}

interface LongTextFieldProps extends LabelProps {
  readonly rows: number;
  readonly placeholder?: string;
  readonly isDisabled?: boolean;
  readonly value: string;
  onChange(value: string): void;
  /** Shown below the text. */
  readonly children?: ComponentChildren;
}

export function LongTextField({
  label,
  hint,
  isDisabled,
  onChange,
  children,
  ...attributes
}: LongTextFieldProps): JSX.Element {
  return (
    <Field label={label} hint={hint}>
      {(controlAttributes) => (
        <>
          <textarea
            {...attributes}
            {...controlAttributes}
            spellcheck={false}
            disabled={isDisabled === true}
            onInput={(event) => onChange(event.currentTarget.value)}
          />
          {children}
        </>
      )}
    </Field>
  );
}

/** The values to select from, each with its text. */
export type SelectOptions<T extends string> =
  Readonly<Record<T, string>> | readonly (readonly [T, string])[];

interface SelectProps<T extends string> {
  readonly value: T;
  readonly options: SelectOptions<T>;
  onChange(value: T): void;
}

export function SelectField<T extends string>({
  label,
  hint,
  ...props
}: LabelProps & SelectProps<T>): JSX.Element {
  return (
    <Field label={label} hint={hint}>
      {(controlAttributes) => <Select {...props} {...controlAttributes} />}
    </Field>
  );
}

interface CheckFieldProps {
  readonly isChecked: boolean;
  readonly isDisabled?: boolean;
  onChange(isChecked: boolean): void;
  readonly children: ComponentChildren;
}

// The checkbox listens to `click`, and the select to `input`, because the browser fires these
// before `change`. Polled data could cause a render before `change`, which would restore the old
// value.

export function CheckboxField({
  isChecked,
  isDisabled = false,
  onChange,
  children,
}: CheckFieldProps): JSX.Element {
  return (
    <label class="check">
      <input
        type="checkbox"
        checked={isChecked}
        disabled={isDisabled}
        onClick={(event) => onChange(event.currentTarget.checked)}
      />
      {children}
    </label>
  );
}

type SelectAttributes = Partial<ControlAttributes> & { readonly 'aria-label'?: string };

export function Select<T extends string>({
  value,
  options,
  onChange,
  ...controlAttributes
}: SelectProps<T> & SelectAttributes): JSX.Element {
  const optionEntries = (
    Array.isArray(options) ? options : Object.entries(options)
  ) as readonly (readonly [T, string])[];

  return (
    <select
      {...controlAttributes}
      value={value}
      onInput={(event) => onChange(event.currentTarget.value as T)}
    >
      {optionEntries.map(([optionValue, text]) => (
        <option key={optionValue} value={optionValue}>
          {text}
        </option>
      ))}
    </select>
  );
}
