import type { Schema } from "../../api/client";
import { Badge, Card, type Column, Table, type Tone, TONE_ICONS } from "../../components";
import { Timestamp } from "../../components/Timestamp";
import { capitalize, formatAge } from "../../lib/format";

type Contact = Schema<"StandbyContact">;

export function contactTone({ state, degraded }: { state: string; degraded?: boolean }): Tone {
  if (degraded || state === "failing") return "danger";
  return state === "following" ? "success" : state === "copying" ? "info" : "warning";
}

const COLUMNS: Column<Contact>[] = [
  { header: "Cluster ID", cell: ({ id }) => <code class="name">{id}</code> },
  {
    header: "State",
    cell: (row) => (
      <Badge tone={contactTone(row)} icon={TONE_ICONS[contactTone(row)]}>
        {capitalize(row.state)}
      </Badge>
    ),
  },
  { header: "Last contact", cell: (row) => formatAge(row.contact_ms) },
  {
    header: "Complete until",
    cell: ({ complete_until_ms: ms }) => (ms === undefined ? "No complete copy" : <Timestamp ms={ms} hasSeconds />),
  },
];

export function Followers({ contacts }: { contacts: Contact[] }) {
  return (
    <Card flush title="Standbys of this cluster" description="Each standby reports once a minute.">
      <Table label="Standbys" columns={COLUMNS} rows={contacts} rowKey={({ id }) => id} />
    </Card>
  );
}
