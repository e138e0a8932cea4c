// A setting that is a list of rules: lifecycle and CORS. Every change stores the complete list.
import type { FunctionComponent } from "preact";
import { useState } from "preact/hooks";
import {
  Button,
  Card,
  type Column,
  Command,
  Empty,
  Facts,
  FormDialog,
  type IconName,
  Loaded,
  Name,
  Table,
  toast,
} from "../../components";
import { useLoad } from "../../lib/hooks";
import type { Words } from "../../lib/shell";
import { rejectIfChanged } from "./SettingForm";

/** How one kind of rule is stored, listed and edited. `Stored` is the setting, and `Fields` the state of the form. */
export interface RuleKind<Rule, Fields, Stored extends { rules: Rule[] }> {
  /** In the middle of a sentence: "lifecycle". */
  name: string;
  title: string;
  description: string;
  icon: IconName;
  columns: Column<Rule>[];
  newRule: Rule;
  fieldsOf: (rule: Rule) => Fields;
  applyFields: (original: Rule, fields: Fields) => Rule;
  /** Explains an incomplete rule, which S3 would only call malformed. */
  problemOf: (rule: Rule) => string | undefined;
  Form: FunctionComponent<{ rule: Rule; fields: Fields; onChange: (changed: Partial<Fields>) => void }>;
  load: (bucket: string) => Promise<Stored>;
  store: (bucket: string, setting: Stored) => Promise<void>;
  command: (bucket: string, setting: Stored) => Words;
}

interface Props<Rule, Fields, Stored extends { rules: Rule[] }> {
  kind: RuleKind<Rule, Fields, Stored>;
  bucket: string;
  canEdit: boolean;
}

export function RuleList<Rule, Fields, Stored extends { rules: Rule[] }>({
  kind,
  bucket,
  canEdit,
}: Props<Rule, Fields, Stored>) {
  const setting = useLoad(() => kind.load(bucket), [bucket]);
  // The dialog keeps the setting that its index refers to.
  const [dialog, setDialog] = useState<{ stored: Stored; index: number; isDeleting?: boolean }>();
  const stored = setting.data;
  const add = canEdit && stored && (
    <Button icon="plus" onClick={() => setDialog({ stored, index: stored.rules.length })}>
      Add rule
    </Button>
  );
  const actions = (loaded: Stored): Column<Rule> => ({
    header: "Actions",
    kind: "actions",
    cell: (rule) => {
      const index = loaded.rules.indexOf(rule);
      return (
        <>
          <Button
            variant="ghost"
            small
            icon="edit"
            label={`Edit rule ${index + 1}`}
            onClick={() => setDialog({ stored: loaded, index })}
          />
          <Button
            variant="ghost"
            small
            icon="trash"
            label={`Delete rule ${index + 1}`}
            onClick={() => setDialog({ stored: loaded, index, isDeleting: true })}
          />
        </>
      );
    },
  });
  return (
    <Card flush title={kind.title} description={kind.description} actions={add}>
      <Loaded resource={setting}>
        {(loaded) =>
          loaded.rules.length === 0 ? (
            <Empty icon={kind.icon} title={`No ${kind.name} rules`} />
          ) : (
            <Table
              label={kind.title}
              columns={canEdit ? [...kind.columns, actions(loaded)] : kind.columns}
              rows={loaded.rules}
              rowKey={(rule) => loaded.rules.indexOf(rule)}
            />
          )
        }
      </Loaded>
      {dialog && (
        <RuleDialog {...{ kind, bucket }} {...dialog} onSaved={setting.reload} onClose={() => setDialog(undefined)} />
      )}
    </Card>
  );
}

interface DialogProps<Stored> {
  stored: Stored;
  /** An index past the end adds a rule. */
  index: number;
  isDeleting?: boolean;
  onSaved: () => void;
  onClose: () => void;
}

function RuleDialog<Rule, Fields, Stored extends { rules: Rule[] }>(
  props: Omit<Props<Rule, Fields, Stored>, "canEdit"> & DialogProps<Stored>,
) {
  const { kind, bucket, stored, index, isDeleting } = props;
  const original = stored.rules[index] ?? kind.newRule;
  const [fields, setFields] = useState(() => kind.fieldsOf(original));
  const rule = kind.applyFields(original, fields);
  const changed = {
    ...stored,
    rules: [...stored.rules.slice(0, index), ...(isDeleting ? [] : [rule]), ...stored.rules.slice(index + 1)],
  };
  const save = async (): Promise<void> => {
    const problem = !isDeleting && kind.problemOf(rule);
    if (problem) throw new Error(problem);
    await rejectIfChanged(() => kind.load(bucket), stored);
    await kind.store(bucket, changed);
    toast(isDeleting ? "Rule deleted" : "Rule saved");
    props.onSaved();
  };
  const title = isDeleting
    ? `Delete this ${kind.name} rule?`
    : `${index < stored.rules.length ? "Edit" : "Add"} ${kind.name} rule`;
  return (
    <FormDialog
      title={title}
      wide={!isDeleting}
      danger={isDeleting}
      submitLabel={isDeleting ? "Delete rule" : "Save rule"}
      onSubmit={save}
      onClose={props.onClose}
    >
      {isDeleting ? (
        <Facts items={kind.columns.map(({ header, cell }) => [header, cell(original)])} />
      ) : (
        <kind.Form rule={rule} fields={fields} onChange={(part) => setFields({ ...fields, ...part })} />
      )}
      <Command words={kind.command(bucket, changed)} />
    </FormDialog>
  );
}

/** The lines of a table cell. */
export function Lines({ lines }: { lines: string[] }) {
  return (
    <div>
      {lines.map((line, index) => (
        <p key={index}>
          <Name value={line} />
        </p>
      ))}
    </div>
  );
}
