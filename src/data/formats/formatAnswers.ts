/**
 * Resolves each column's format, and collects warnings for the operator. If a single record could switch a
 * column between two interpretations, the file is rejected (see formatChoice.ts).
 */
import { DECIMAL_MARKS } from "../features/numberTexts.ts";
import { type Convention, chooseFormat, FIRM_PROOF, pooledObjections, type Witness } from "./formatChoice.ts";
import { DateEvidence, type FormatEvidence } from "./formatEvidence.ts";
import { type FormatFinding, isRefusal } from "./formatFindings.ts";
import type { FormatColumn } from "./statedFormats.ts";

/** The pending decision on a column's decimal mark or date format. */
export interface Question extends Witness {
	readonly evidence: FormatEvidence;
	readonly column: FormatColumn;
	readonly key: FormatFinding["key"];
	/** Index of the format that is stated; -1 for none. */
	readonly stated: number;
	/** Index of the format of earlier deliveries; -1 for none. */
	readonly earlier: number;
}

type Finding = Pick<FormatFinding, "kind" | "records">;

export interface Answer {
	/** Undefined where the column is read without a format. */
	readonly format?: number;
	readonly findings: readonly Finding[];
}

const NO_FORMAT: Answer = { findings: [] };

/** @param questions all of one kind; columns without a stated format serve as evidence for each other */
export function answerer(
	questions: readonly Question[],
	convention: Convention,
): (question: Question) => Answer {
	const open = questions.filter(({ stated }) => stated < 0);
	const pooled = pooledObjections(open);
	const pooledByValues = pooledObjections(open.filter((question) => !hasTextsAmongNumbers(question)));
	return (question) => {
		if (question.stated >= 0) return withCentury(question, asStated(question, convention));
		const answer = inferred(question, pooled, pooledByValues, convention);
		return question.column.as === undefined
			? withoutSchema(question, answer, pooled)
			: withCentury(question, besideEarlier(question, answer, convention));
	};
}

function inferred(
	question: Question,
	pooled: readonly number[],
	pooledByValues: readonly number[],
	convention: Convention,
): Answer {
	const { evidence } = question;
	const { against, ambiguous } = evidence;
	if (ambiguous.count === 0 && against.every(({ count }) => count === 0)) return NO_FORMAT;
	const choice = chooseFormat(question, pooled, convention);
	if (choice.kind === "ambiguous") return ambiguity(question);
	const { format } = choice;
	if (choice.kind === "mixed") return { format, findings: [{ kind: "mixed", records: against[format]! }] };
	if (choice.basis === undefined) return { format, findings: [] };
	if (choice.basis === "one record") {
		const records = against.find(({ weight }, other) => weight === 1 && evidence.differ(format, other))!;
		return { format, findings: [{ kind: choice.basis, records }] };
	}
	// Codes such as 401.9 among other texts prove nothing about numbers elsewhere.
	const isShown =
		hasTextsAmongNumbers(question) || chooseFormat(question, pooledByValues, convention).kind === "chosen";
	return isShown ? { format, findings: [{ kind: choice.basis, records: ambiguous }] } : ambiguity(question);
}

/**
 * Refuses to read a delivery otherwise than earlier ones, unless its own cells prove the change. Their format is not simply
 * adopted, because one of their records may have decided it.
 */
function besideEarlier({ key, evidence, earlier }: Question, answer: Answer, convention: Convention): Answer {
	const { format = earlier, findings } = answer;
	if (earlier < 0 || format === earlier || findings.some(isRefusal)) return answer;

	const proofs = evidence.against[earlier]!;
	if (evidence.differ(format, earlier) && proofs.weight < FIRM_PROOF)
		return { format, findings: [{ kind: "unlike earlier", records: evidence.ambiguous }] };
	// The numbers of JSON and of a workbook have a point, whatever the earlier files had.
	const isExpected = key === "decimal" && convention === "firm" && DECIMAL_MARKS[format] === "point";
	return proofs.count === 0 || isExpected
		? answer
		: { format, findings: [...findings, { kind: "changed", records: proofs }] };
}

function ambiguity({ evidence }: Question): Answer {
	return { findings: [{ kind: "ambiguous", records: evidence.ambiguous }] };
}

function hasTextsAmongNumbers({ column, key, evidence }: Question): boolean {
	return column.as === undefined && key === "decimal" && evidence.texts > 0;
}

/** A column without a schema need not hold numbers or dates: notes, and dates of an unknown order, stay texts. */
function withoutSchema(question: Question, answer: Answer, pooled: readonly number[]): Answer {
	const { key, evidence } = question;
	const { texts, values, open } = evidence;
	if (texts > values) return NO_FORMAT;
	const changed = evidence.changedBy[answer.format ?? -1];
	if (texts === values && changed?.count) return { findings: [{ kind: "half texts", records: changed }] };
	if (key === "decimal" || open.count === 0) return answer;
	const [againstDayFirst = 0, againstMonthFirst = 0] = pooled;
	const proofs = Math.max(againstDayFirst, againstMonthFirst);
	if (proofs === 1) return { findings: [{ kind: "unproven", records: open }] };
	const staysText = proofs === 0 && open.weight > 1 && evidence.valuesWithoutFormat === 0;
	return staysText ? { findings: [{ kind: "read as text", records: open }] } : answer;
}

/**
 * Accepts a declared format unless most informative cells contradict it. Other stray cells are found when the
 * records are read.
 */
function asStated(question: Question, convention: Convention): Answer {
	const { key, evidence, stated } = question;
	const { against, ambiguous, open } = evidence;
	// JSON and workbooks write their typed numbers with a point, whatever their texts have.
	if (key === "decimal" && convention === "firm" && stated !== 0) {
		const records = against[0]!.count > 0 ? against[0]! : open;
		// One person may be in both.
		const commas = new Set([...against[0]!.persons, ...open.persons]).size || against[0]!.count + open.count;
		if (commas === 0)
			return { format: 0, findings: ambiguous.count > 0 ? [{ kind: "typed", records: ambiguous }] : [] };
		if (commas === 1 && (evidence.hasConventional || against[1]!.count > 0))
			return { format: 0, findings: [{ kind: "mixed", records }] };
	}
	const records = against[stated]!;
	const isRefuted = !hasTextsAmongNumbers(question) && against.some(({ count }) => count < records.count);
	return { format: stated, findings: isRefuted ? [{ kind: "not as stated", records }] : [] };
}

function withCentury({ evidence, isLenient }: Question, answer: Answer): Answer {
	const { format = 0, findings } = answer;
	const records = evidence instanceof DateEvidence ? evidence.withoutCentury[format]! : undefined;
	if (findings.some(isRefusal) || !records?.count) return answer;
	return {
		...answer,
		findings: [...findings, { kind: isLenient ? "missing century" : "no century", records }],
	};
}
