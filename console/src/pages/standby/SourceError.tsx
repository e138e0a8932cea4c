import { Message } from "../../components";

/** "[CONTEXT: ]METHOD URL failed: [HTTP STATUS CODE: MESSAGE. ]CAUSE". The source's message is written for AWS. */
const FAILED_REQUEST = /^(.*?)([A-Z]+ https?:\/\/\S+) failed: (?:(HTTP 403 InvalidAccessKeyId): .*?\. )?(.*)$/;

/** Moves the request behind the cause. Any other text is shown as it is. */
export function SourceError({ text }: { text: string }) {
  const [, context = "", request, response, cause = text] = FAILED_REQUEST.exec(text) ?? [];
  return (
    <>
      <Message text={cause} />
      {request && (
        <p class="hint">
          <Message text={`${context}${request} ${response ? `returned ${response}` : "failed"}`} />
        </p>
      )}
    </>
  );
}
