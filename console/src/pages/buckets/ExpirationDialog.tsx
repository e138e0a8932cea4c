// The confirmation of a lifecycle rule that deletes data.
import { FormDialog, Loading, Name, Notice } from "../../components";
import { formatCount } from "../../lib/format";
import { useLoad } from "../../lib/hooks";
import type { Version } from "../../s3/listing";
import type { LifecycleRule } from "../../s3/settings";
import { type Survey, type VersioningState, survey } from "../../s3/survey";
import { amountOf } from "../objects/consequences";
import { type Calendar, dueVersions, fetchCalendar } from "./dueVersions";
import { conditionsOf, describeActions, describeScope, expiresObjects, fieldsOf } from "./lifecycleRule";
import { type ConfirmationProps, Lines } from "./RuleList";

const EXPIRATION: Record<VersioningState, string> = {
  off: "The bucket is not versioned, so the rule deletes objects permanently.",
  enabled: "Each object that the rule deletes gets a delete marker, and becomes a noncurrent version.",
  suspended: "Versioning is suspended, so the rule permanently deletes the version null of each object that is due.",
  unknown: "The versioning state of the bucket is unknown. Assume that the rule deletes objects permanently.",
};

export function ExpirationDialog({ bucket, rule, onSave, onClose }: ConfirmationProps<LifecycleRule>) {
  const { prefix } = fieldsOf(rule);
  const { data } = useLoad(
    (signal) => Promise.all([survey(bucket, [{ kind: "folder", key: prefix }], signal), fetchCalendar(bucket, signal)]),
    [bucket, prefix],
  );
  return (
    <FormDialog
      title="Save a rule that deletes data?"
      submitLabel="Save and delete"
      closeLabel="Back"
      danger
      disabled={!data}
      onSubmit={onSave}
      onClose={onClose}
    >
      <div>
        <p class="strong">
          <Name value={describeScope(rule).join(" · ")} />
        </p>
        <Lines lines={describeActions(rule)} />
      </div>
      {data ? <Impact rule={rule} state={data[0]} calendar={data[1]} /> : <Loading label="Counting what is due" />}
    </FormDialog>
  );
}

function Impact({ rule, state, calendar }: { rule: LifecycleRule; state: Survey; calendar: Calendar }) {
  const { found, versioning, hasAllVersions, isComplete } = state;
  const due = found && dueVersions(rule, found, calendar);
  const { Tag: tag, Tags: tags } = conditionsOf(rule);
  const uncertain = due?.uncertain.length ? `, and up to ${amountOf(due.uncertain, "other")}` : "";
  const count = (versions: Version[] | undefined, noun: string, more = ""): string =>
    versions ? `Due now: ${amountOf(versions, noun)}${more}.` : `The number of ${noun}s that are due now is unknown.`;
  return (
    <>
      {expiresObjects(rule) && (
        <Notice tone="warning" title={count(due?.current, "object")}>
          {EXPIRATION[versioning]}
        </Notice>
      )}
      {rule.NoncurrentVersionExpiration && (
        <Notice
          tone="warning"
          title={count(hasAllVersions ? due?.noncurrent : undefined, "noncurrent version", uncertain)}
        >
          The rule deletes noncurrent versions permanently, unless Object Lock protects them.
          {uncertain && " A version ages from its first replacement, which is not listed if it was deleted since."}
        </Notice>
      )}
      {found && !isComplete && (
        <p class="strong">
          Only the first {formatCount(found.length)} objects and versions were examined. The total is unknown.
        </p>
      )}
      <p>
        {found && (tag ?? tags) && "The count ignores the rule's tags, so fewer objects may be due. "}
        Unless lifecycle processing is paused, deletion starts within seconds, and continues as more data becomes due.
      </p>
    </>
  );
}
