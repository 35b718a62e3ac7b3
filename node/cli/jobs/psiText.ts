/** A set intersection for people: whose records are compared, who learns the result, and where it is. */
import { warningsIn } from "../../../src/jobs/results/answerWarnings.ts";
import type { JobDetail } from "../../api/services.ts";
import { fields, figure, printable, shortPeer } from "../common/text.ts";

interface PsiSpec {
	readonly data: { readonly from?: readonly string[] };
	readonly results: {
		readonly kind?: string;
		readonly to?: readonly string[];
		readonly atLeast?: number;
	};
}

/** What `answer` has at an organization that learns the result. */
interface PsiAnswer {
	readonly matches?: number;
	/** In place of their number. */
	readonly sum?: number;
	/** Absent from an answer with noise. */
	readonly unreadable?: number;
	/** Present in the answer of a job with passes. */
	readonly ambiguous?: number;
	/** Of a list; absent where only a number is told. */
	readonly records?: number;
	readonly file?: string;
	/** Of a number with noise. */
	readonly standardError?: number;
}

/** Nothing for jobs of other techniques. */
export function psiText({ technique, spec, participants, answer }: JobDetail): string[] {
	if (technique !== "psi") return [];
	const { data, results } = spec as unknown as PsiSpec;
	const names = new Map(participants.map(({ peer, organization }) => [peer, organization]));
	const who = (peers: readonly string[] | undefined) =>
		peers?.map((peer) => names.get(peer) ?? shortPeer(peer)).join(", ") ?? "all participants";
	const told =
		results.atLeast === undefined
			? (TOLD[results.kind ?? "records"] as string)
			: `own records that ${results.atLeast} or more have to`;
	const about = fields([
		["compares records of", who(data.from)],
		[told, who(results.to ?? data.from)],
	]);
	const warnings = warningsIn(answer).map(({ code, message }) => `Warning: ${printable(message)} (${code})`);
	return answer === undefined ? [about] : [about, ...warnings, commonText(answer as unknown as PsiAnswer)];
}

/** By kind of result. */
const TOLD: Readonly<Record<string, string>> = {
	records: "common records to",
	count: "their number to",
	sum: "a sum over them to",
};

export function commonText({
	matches,
	sum,
	records,
	unreadable = 0,
	ambiguous,
	file,
	standardError,
}: PsiAnswer): string {
	const unread = unreadable === 0 ? "" : ` The keys of ${unreadable} records could not be read.`;
	if (file === undefined) {
		const error = standardError === undefined ? "" : ` (standard error ${figure(standardError)})`;
		const told = sum === undefined ? `${matches} keys in common` : `The sum is ${figure(sum)}`;
		return `${told}${error}.${unread}`;
	}
	const list = `The list is on the node's machine: ${printable(file)}`;
	if (ambiguous === undefined)
		return `${records} records here are in common, by ${matches} keys.${unread}\n${list}`;
	const shared = ambiguous === 0 ? "" : ` ${ambiguous} records could not be told apart from others here.`;
	return `${records} records here agree in at least one pass.${unread}${shared}\n${list}\nA link is a match number that is on both organizations' lists.`;
}
