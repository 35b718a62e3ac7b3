/** Rewords the node's refusals, which are written for the command line, in the terms of the forms. */
import { STATEMENT_LABELS } from "#src/compliance/registers/wording.ts";

interface Refusal {
	readonly code: string;
	readonly message: string;
	readonly facts: Readonly<Record<string, unknown>>;
}

/** The labels of the forms' fields, by parameter. */
export const LABELS = {
	...STATEMENT_LABELS,
	name: "Legal name",
	country: "Country",
	roles: "Legal roles",
	contact: "Contact",
	validFrom: "In force from",
	expiresAt: "Expires on",
	transferInstrument: "Transfer instrument",
	reference: "Location",
	receivedOn: "Received on",
	start: "Model’s hash",
	through: "Reviewed up to entry",
} as const;

const REWORDED: Readonly<Record<string, string>> = {
	"compliance.shared_budget":
		"This budget is now shared with other datasets that contain different records. Nothing was changed. Review the list of datasets, and confirm again.",
	"compliance.affected_start":
		"The starting model was trained on the withdrawn records. Retrain that model first and wait for its job to finish, or choose another starting model.",
	"compliance.same_records":
		"The dataset was registered again with exactly the same records that were withdrawn. Ask your operator to register it without the records that must be erased.",
};

export function refusalText({ code, message, facts }: Refusal): string {
	if (code === "rpc.invalid_params" && Array.isArray(facts.issues))
		return facts.issues.map(issueText).join(" ");

	const sentences = message.split(/(?<=\.) (?=[A-Z`])/).filter((sentence) => !sentence.includes("`althing "));
	return REWORDED[code] ?? (sentences.join(" ") || message);
}

/** @param issue its path is such as `statement.subjects.2` */
function issueText({ path, message }: { readonly path: string; readonly message: string }): string {
	const [key = "", item] = path.replace(/^statement\./, "").split(".");
	const label = Object.entries(LABELS).find(([known]) => known === key)?.[1] ?? key;
	return `${label}${item === undefined ? "" : `, item ${Number(item) + 1}`}: ${message}.`;
}
