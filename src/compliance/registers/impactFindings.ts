/** What the log says on each question of an impact assessment. */
import { exactStated } from "../../audit/statedDisclosure.ts";
import { counted, quoted, series } from "../sentences.ts";
import type { JobRecord } from "./jobs.ts";
import type { ProcessingRecord } from "./processing.ts";
import { budgetText, listText, statedText, words } from "./wording.ts";

const MAX_NAMES = 10;

export type Findings = Readonly<
	Record<"need" | "operations" | "necessity" | "inference" | "exposure" | "reuse", string>
>;

/** @param jobs those that read the dataset */
function useBy(jobs: readonly JobRecord[]) {
	const unbounded = jobs.filter(({ safeguards }) => !safeguards.includes("differential_privacy"));
	const shared = jobs.filter(({ recipients }) => recipients.length > 0);
	return {
		techniques: [...new Set(jobs.map(({ technique, name }) => words(technique ?? name)))],
		columnsRead: jobs.reduce((most, { columnsRead }) => Math.max(most, columnsRead), 0),
		unbounded,
		partlyExact: jobs.filter((job) => !unbounded.includes(job) && exactStated(job.disclosure).length > 0),
		shared,
		unhidden: shared.filter(({ safeguards }) => safeguards.every((one) => one === "differential_privacy")),
		hiding: [...new Set(shared.flatMap(({ safeguards }) => safeguards))]
			.filter((one) => one !== "differential_privacy")
			.map(words),
	};
}

function joinedText(...sentences: readonly (string | false | null)[]): string {
	return sentences.filter(Boolean).join(" ");
}

export function findings(
	record: ProcessingRecord,
	jobs: readonly JobRecord[],
	exportedFiles: number,
): Findings {
	const { statement, recordsAtMost, sizeUnit, columnCount, recipients, budget } = record;
	const { techniques, columnsRead, unbounded, partlyExact, shared, unhidden, hiding } = useBy(jobs);
	const names = (some: readonly JobRecord[]) =>
		series([...new Set(some.map(({ name }) => quoted(name)))], MAX_NAMES);
	const stated = (noun: string, text: string | undefined) => `The ${noun} is ${text ?? "not stated"}.`;
	const unread = jobs.length === 0 && "No job has read the records.";
	return {
		need: joinedText(
			specialText(statement.specialCategories),
			recordsAtMost !== null && `The dataset has at most ${counted(recordsAtMost, sizeUnit ?? "record")}.`,
		),
		operations:
			unread ||
			joinedText(
				`The records were read by ${counted(jobs.length, "job")} (${listText(techniques)}).`,
				recipients.length === 0
					? "No other organization took part."
					: `Results were shared with ${series(recipients)}.`,
			),
		necessity: joinedText(
			stated("legal basis", statedText(statement, "legalBasis")),
			stated("retention date", statement.retainUntil),
			`The dataset has ${counted(columnCount, "column")}${unread ? "" : `, and no job read more than ${columnsRead}`}.`,
		),
		inference: joinedText(
			unread ||
				`Differential privacy was used in ${jobs.length - unbounded.length} of ${counted(jobs.length, "job")}.`,
			budget && `The account has spent ${budgetText(budget)}.`,
			record.caveat ?? null,
			unbounded.length > 0 && `No epsilon bounds what is revealed by ${names(unbounded)}.`,
			partlyExact.length > 0 && `Epsilon does not cover the exact results of ${names(partlyExact)}.`,
		),
		exposure: joinedText(
			shared.length === 0
				? "No job with others has read the records."
				: `The contribution was hidden by ${hiding.join(" or ") || "a secure sum or computation"} in ${shared.length - unhidden.length} of ${counted(shared.length, "joint job")}.`,
			unhidden.length > 0 && `See what is revealed by the protocol of ${names(unhidden)}.`,
		),
		reuse: `This node has exported ${counted(exportedFiles, "model file")}. Other participants keep their own copies.`,
	};
}

function specialText(categories: readonly string[] | undefined): string {
	if (categories === undefined) return "It is not stated whether there are special categories.";
	if (categories.length === 0) return "The organization states that there are no special categories.";
	return `The stated special ${categories.length === 1 ? "category is" : "categories are"} ${series(categories)}.`;
}
