import type { ComponentChildren, InputHTMLAttributes } from "preact";
import { useId } from "preact/hooks";

interface FieldProps<Value> {
  label: string;
  /** Keeps the label for screen readers only. */
  hideLabel?: boolean;
  hint?: ComponentChildren;
  error?: string;
  disabled?: boolean;
  value: Value;
  onChange: (value: Value) => void;
}

interface ControlProps {
  id: string;
  "aria-describedby": string | undefined;
  "aria-invalid": boolean;
}

type FrameProps = Pick<FieldProps<never>, "label" | "hideLabel" | "hint" | "error">;

/** Connects a label, and a hint or an error, to a control. */
export function Field({ children, ...props }: FrameProps & { children: (control: ControlProps) => ComponentChildren }) {
  const id = useId();
  const note = props.error || props.hint;
  return (
    <div class="field">
      <label for={id} class={props.hideLabel ? "visually-hidden" : undefined}>
        {props.label}
      </label>
      {children({ id, "aria-describedby": note ? `${id}-note` : undefined, "aria-invalid": Boolean(props.error) })}
      {note && (
        <p id={`${id}-note`} class={props.error ? "field-error" : "hint"}>
          {note}
        </p>
      )}
    </div>
  );
}

type InputProps = Pick<
  InputHTMLAttributes,
  "placeholder" | "required" | "autofocus" | "autocomplete" | "name" | "min" | "max" | "step" | "maxLength" | "readOnly"
> & { type?: "text" | "password" | "number" | "search" | "date" | "datetime-local"; suggestions?: string[] };

export function TextField(props: FieldProps<string> & InputProps) {
  const { label, hideLabel, hint, error, onChange, suggestions, type = "text", ...input } = props;
  return (
    <Field {...{ label, hideLabel, hint, error }}>
      {(control) => (
        <>
          <input
            class="input"
            autocomplete="off"
            autocapitalize="off"
            spellcheck={false}
            {...{ type: type as "text", list: suggestions && `${control.id}-list`, ...input, ...control }}
            onInput={(event) => onChange(event.currentTarget.value)}
          />
          {suggestions && (
            <datalist id={`${control.id}-list`}>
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

/** A whole number, as text, so that it can be empty while the user types. */
export function NumberField(props: FieldProps<string> & Omit<InputProps, "type">) {
  return <TextField type="number" min={0} {...props} />;
}

/** Connects fields to the members of an object: `<TextField {...bind("name")} />`. */
export function bindFields<Values>(values: Values, onChange: (values: Values) => void) {
  return <Name extends keyof Values>(name: Name) => ({
    value: values[name],
    onChange: (value: Values[Name]) => onChange({ ...values, [name]: value }),
  });
}

export function TextArea(props: FieldProps<string> & { rows?: number; placeholder?: string }) {
  const { value, disabled, placeholder, rows = 6 } = props;
  return (
    <Field {...props}>
      {(control) => (
        <textarea
          class="input mono"
          spellcheck={false}
          {...{ value, disabled, placeholder, rows, ...control }}
          onInput={(event) => props.onChange(event.currentTarget.value)}
        />
      )}
    </Field>
  );
}

export type Option<Value extends string> = Value | { value: Value; label: string };

export function Select<Value extends string>(props: FieldProps<Value> & { options: readonly Option<Value>[] }) {
  const options = props.options.map((option) =>
    typeof option === "string" ? { value: option, label: option } : option,
  );
  return (
    <Field {...props}>
      {(control) => (
        <select
          class="input"
          value={props.value}
          disabled={props.disabled}
          {...control}
          onChange={(event) => props.onChange(event.currentTarget.value as Value)}
        >
          {options.map(({ value, label }) => (
            <option key={value} value={value}>
              {label}
            </option>
          ))}
        </select>
      )}
    </Field>
  );
}

export function Checkbox({ label, hideLabel, hint, value, disabled, onChange }: Omit<FieldProps<boolean>, "error">) {
  const id = useId();
  return (
    <div class="checkbox">
      <input
        type="checkbox"
        {...{ id, disabled, checked: value }}
        aria-describedby={hint ? `${id}-note` : undefined}
        onChange={(event) => onChange(event.currentTarget.checked)}
      />
      <label for={id} class={hideLabel ? "visually-hidden" : undefined}>
        {label}
      </label>
      {hint && (
        <p id={`${id}-note`} class="hint">
          {hint}
        </p>
      )}
    </div>
  );
}
