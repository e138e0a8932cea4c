import type { ComponentType } from "preact";
import { can, currentUser } from "../api/session";
import type { IconName } from "../components";
import { KeysPage } from "../pages/access/Keys";
import { PoliciesPage } from "../pages/access/PoliciesPage";
import { UsersPage } from "../pages/access/UsersPage";
import { BucketsPage } from "../pages/buckets";
import { ClusterPage } from "../pages/cluster";
import { ConnectPage } from "../pages/connect";
import { EncryptionPage } from "../pages/encryption";
import { ImportsPage } from "../pages/imports";
import { JobsPage } from "../pages/jobs";
import { OverviewPage } from "../pages/overview";
import { RequestsPage } from "../pages/requests";

export interface Section {
  /** The first segment of the route. The page reads the rest with `useRoute`. */
  id: string;
  label: string;
  icon: IconName;
  Page: ComponentType;
  isOffered?: () => boolean;
}

const needs = (action: string) => () => can(action);
const hasKeys = () => currentUser().type !== "role" && can("iam:ListAccessKeys");

/** In the order of the menu. The first section that is offered is the start page. */
export const SECTIONS: Section[] = [
  { id: "overview", label: "Overview", icon: "overview", Page: OverviewPage, isOffered: needs("predastore:GetStatus") },
  { id: "buckets", label: "Buckets", icon: "bucket", Page: BucketsPage },
  { id: "cluster", label: "Cluster", icon: "server", Page: ClusterPage, isOffered: needs("predastore:GetStatus") },
  { id: "jobs", label: "Jobs", icon: "jobs", Page: JobsPage, isOffered: needs("predastore:ListJobs") },
  { id: "imports", label: "Imports", icon: "download", Page: ImportsPage, isOffered: needs("predastore:ListImports") },
  {
    id: "requests",
    label: "Live requests",
    icon: "activity",
    Page: RequestsPage,
    isOffered: needs("predastore:TraceRequests"),
  },
  {
    id: "encryption",
    label: "Encryption",
    icon: "lock",
    Page: EncryptionPage,
    isOffered: needs("predastore:GetKmsStatus"),
  },
  { id: "users", label: "Users", icon: "users", Page: UsersPage, isOffered: needs("iam:ListUsers") },
  { id: "policies", label: "Policies", icon: "policy", Page: PoliciesPage, isOffered: needs("iam:ListPolicies") },
  { id: "keys", label: "My access keys", icon: "key", Page: KeysPage, isOffered: hasKeys },
  { id: "connect", label: "Connect", icon: "plug", Page: ConnectPage },
];
