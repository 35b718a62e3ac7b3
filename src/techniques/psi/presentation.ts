/** Presents a PSI job: whose records it compares, who learns the result, and what this organization learned. */
import { warningsIn } from "../../jobs/results/answerWarnings.ts";
import { answerDetails } from "../../jobs/results/listing.ts";
import { type JobOutcome, organizationsText, type Presentation } from "../../jobs/results/presentation.ts";

interface Recipients {
	readonly data: { readonly from?: readonly string[] | undefined };
	readonly results: {
		readonly kind?: "records" | "count" | "sum" | undefined;
		readonly to?: readonly string[] | undefined;
		readonly atLeast?: number | undefined;
	};
}

/** The answer at an organization that learns the result. */
interface PsiAnswer {
	readonly matches?: number;
	/** Replaces `matches` in a job that reveals a sum. */
	readonly sum?: number;
	/** Absent from an answer with noise. */
	readonly unreadable?: number;
	/** Present if the job matches in several passes. */
	readonly ambiguous?: number;
	/** The length of the list in `file`. Both are absent if the job reveals only a number. */
	readonly records?: number;
	readonly file?: string;
	/** Replaces `file` once an operator has removed the job's data. */
	readonly listRemoved?: true;
	/** Present for a number with noise. */
	readonly standardError?: number;
}

const RECIPIENT_LABELS = {
	records: "intersection to",
	count: "intersection size to",
	sum: "intersection sum to",
} as const;

export function presentPsi({ data, results }: Recipients, outcome: JobOutcome): Presentation {
	const { kind = "records", atLeast, to = data.from } = results;
	const { answer } = outcome;
	const label = atLeast === undefined ? RECIPIENT_LABELS[kind] : `own records held by ${atLeast} or more to`;
	return {
		settings: [
			{ label: "compares records of", value: organizationsText(data.from, outcome) },
			{ label, value: organizationsText(to, outcome) },
		],
		result: answer && {
			warnings: warningsIn(answer),
			summary: psiSummary(answer),
			details: answerDetails(answer),
		},
	};
}

/** States the answer of a PSI job in sentences. */
function psiSummary(answer: PsiAnswer): string[] {
	const { matches, sum, records, unreadable = 0, ambiguous, file, standardError } = answer;
	const unread = unreadable === 0 ? "" : ` The keys of ${unreadable} records could not be read.`;
	if (file === undefined && !answer.listRemoved) {
		const error = standardError === undefined ? "" : ` (standard error ${shortened(standardError)})`;
		const found = sum === undefined ? `${matches} keys in common` : `The sum is ${shortened(sum)}`;
		return [`${found}${error}.${unread}`];
	}
	const list = answer.listRemoved
		? "The list was removed from the node's machine."
		: `The list is stored on the node's machine: ${file}`;
	if (ambiguous === undefined)
		return [`${records} records here are in the intersection, matched by ${matches} keys.${unread}`, list];
	const shared = ambiguous === 0 ? "" : ` ${ambiguous} records could not be told apart from others here.`;
	return [
		`${records} records here agree in at least one pass.${unread}${shared}`,
		list,
		"A link is a match number that is on both organizations' lists.",
	];
}

function shortened(value: number): string {
	return String(Number(value.toPrecision(4)));
}
