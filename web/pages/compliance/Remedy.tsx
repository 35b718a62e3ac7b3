/** What to do about a check, with the way to the form that records what is missing. */
import { Confirm, Field, Sentence } from "../../components/index.ts";
import { href } from "../../route.ts";
import { may } from "../../rpc/session.ts";
import type { MethodName, ResultOf } from "../../rpc/types.ts";
import { type Fields, submit, useDocument } from "../registers/forms.tsx";
import { LABELS } from "../registers/refusals.ts";

type Check = ResultOf<"compliance.status">["laws"][number]["controls"][number]["checks"][number];

const FORMS: readonly { checks: RegExp; needs: MethodName; tab: string; title: string }[] = [
	{
		checks: /^data\.(legal_basis|hipaa_permission|register|retention_)/,
		needs: "processing.state",
		tab: "processing",
		title: "Record purpose and legal basis",
	},
	{ checks: /^members\./, needs: "compliance.agreement", tab: "agreements", title: "Record an agreement" },
	{ checks: /^requests\./, needs: "request.close", tab: "requests", title: "Open the subject requests" },
	{
		checks: /^organization\./,
		needs: "compliance.profile",
		tab: "organization",
		title: "Record the profile",
	},
];
const REVIEW_COMMAND = "`althing compliance review`";

export function Remedy({ id, remedy, entries }: Pick<Check, "id" | "remedy" | "entries">) {
	if (remedy === undefined) return null;
	const form = FORMS.find(({ checks, needs }) => checks.test(id) && may(needs));
	const needsReview = remedy.includes(REVIEW_COMMAND) && may("compliance.review");
	return (
		<div class="row">
			<p>
				<strong>To do:</strong>{" "}
				<Sentence text={form || needsReview ? remedy.replace(/ \(`althing .*`\)/, "") : remedy} />
			</p>
			{form && (
				<a class="button" href={href(["registers", form.tab])}>
					{form.title}
				</a>
			)}
			{needsReview && <Review lastCited={entries.at(-1)?.[1]} />}
		</div>
	);
}

function Review({ lastCited }: { readonly lastCited: number | undefined }) {
	const document = useDocument();
	const save = async (fields: Fields) =>
		submit("compliance.review", { through: Number(fields.through), ...(await document.read(fields)) });
	return (
		<Confirm label="Record the review" verb="Save" title="Record a review" onConfirm={save}>
			<Field
				label={LABELS.through}
				hint="The review covers all alarms, crashes and bursts of failed calls up to this audit log entry."
			>
				<input name="through" type="number" min={0} required defaultValue={lastCited} />
			</Field>
			{document.fields}
		</Confirm>
	);
}
