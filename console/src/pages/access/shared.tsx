import type { ComponentChildren } from "preact";
import { useState } from "preact/hooks";
import { Card, Command, Empty, FormDialog, Table, toast, Toolbar, type TableProps } from "../../components";
import { formatCount } from "../../lib/format";
import { href } from "../../lib/router";
import { iam, iamCommand, type Entity, type Kind } from "./iam";

export const entityListHref = (kind: Kind): string => href(["users", kind.toLowerCase()]);
export const entityHref = (kind: Kind, name: string): string => href(["users", kind.toLowerCase(), name]);
export const policyHref = (arn: string): string => href(["policies", "edit"], { arn });

export const NAME_HINT = "Letters, digits and + = , . @ _ -";

export interface Request {
  action: string;
  parameters: Record<string, string | undefined>;
}

interface IamDialogProps extends Request {
  title: string;
  /** The message after success. */
  done: string;
  danger?: boolean;
  disabled?: boolean;
  onClose: () => void;
  children: ComponentChildren;
}

/** A form that sends one IAM request, and shows the same request as a command. */
export function IamDialog({ action, parameters, done, children, ...dialog }: IamDialogProps) {
  return (
    <FormDialog {...dialog} submitLabel={dialog.title} onSubmit={() => iam(action, parameters).then(() => toast(done))}>
      {children}
      <Command words={iamCommand(action, parameters)} />
    </FormDialog>
  );
}

const ROWS_MAX = 200;

interface SearchableProps<Row> extends TableProps<Row> {
  searchText: (row: Row) => string;
}

/** An account can have 10,000 users, so the table shows the first matches of a search. */
export function SearchableTable<Row>({ searchText, ...props }: SearchableProps<Row>) {
  const [search, setSearch] = useState("");
  const matches = props.rows.filter((row) => searchText(row).toLowerCase().includes(search.trim().toLowerCase()));
  return (
    <Card flush>
      <Toolbar label={`Search ${props.label.toLowerCase()}`} search={search} onSearch={setSearch}>
        <span class="hint nowrap">
          {formatCount(Math.min(matches.length, ROWS_MAX))} of {formatCount(props.rows.length)}
        </span>
      </Toolbar>
      {matches.length > 0 ? (
        <Table {...props} rows={matches.slice(0, ROWS_MAX)} />
      ) : (
        <Empty icon="search" title="No matches" />
      )}
    </Card>
  );
}

/** The props of a `SearchableTable` of users, groups or policies. */
export const BY_NAME = { rowKey: ({ arn }: Entity) => arn, searchText: ({ name }: Entity) => name };
