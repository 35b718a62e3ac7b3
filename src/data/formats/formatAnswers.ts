/** Resolves each column's format, and collects warnings for the operator. */
import { DECIMAL_MARKS } from "../features/numberTexts.ts";
import { type Convention, chooseFormat, FIRM_PROOF, pooledObjections, type Witness } from "./formatChoice.ts";
import { DateEvidence, type FormatEvidence } from "./formatEvidence.ts";
import { type FormatFinding, isRefusal } from "./formatFindings.ts";
import type { FormatColumn } from "./statedFormats.ts";

/** The pending decision on a column's decimal mark or date format. */
export interface Question extends Witness {
	readonly evidence: FormatEvidence;
	readonly column: FormatColumn;
	/** Cells that do not fit the column's format count as missing. */
	readonly isLenient: boolean;
	readonly key: FormatFinding["key"];
	/** Index of the format that is stated; -1 for none. */
	readonly stated: number;
	/** Index of the format of the dataset's earlier files; -1 for none. */
	readonly earlier: number;
	/** Whether that format is taken if the cells show none. */
	readonly isInherited: boolean;
	/** Whether the earlier files stay in the dataset, so that another format needs proof. */
	readonly isCompared: boolean;
	/** Whether they have several formats, so that differing from the latest is no reason to warn. */
	readonly isDisputed?: boolean;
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
	const hasChanged = open.some(({ evidence, earlier }) => evidence.against[earlier]?.count);
	return (question) => {
		if (question.stated >= 0) return withCentury(question, asStated(question));
		const own = inferred(question, pooled, pooledByValues, convention);
		const answer = (!hasChanged && inherited(question, own)) || besideEarlier(question, own, convention);
		return withCentury(question, answer);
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
		const records = against.find(({ count }, other) => count === 1 && evidence.differ(format, other))!;
		return { format, findings: [{ kind: choice.basis, records }] };
	}
	// Codes such as 401.9 among other texts prove nothing about numbers elsewhere.
	const isShown =
		hasTextsAmongNumbers(question) || chooseFormat(question, pooledByValues, convention).kind === "chosen";
	return isShown ? { format, findings: [{ kind: choice.basis, records: ambiguous }] } : ambiguity(question);
}

/** Returns the earlier format, if the file's cells would otherwise be refused as ambiguous or read by convention. */
function inherited(
	{ evidence, earlier, isInherited }: Question,
	{ format, findings }: Answer,
): Answer | undefined {
	if (earlier < 0 || !isInherited || evidence.ambiguous.count === 0) return undefined;
	const isOpen = format === undefined || (findings.length === 0 && evidence.differ(format, earlier));
	return isOpen
		? { format: earlier, findings: [{ kind: "inherited", records: evidence.ambiguous }] }
		: undefined;
}

/**
 * Refuses to read ambiguous cells otherwise than in earlier files, unless the file's own cells prove the change. Nothing
 * overrules an inherited format, because the file would get it without the records that contradict it.
 */
function besideEarlier(question: Question, answer: Answer, convention: Convention): Answer {
	const { key, evidence, earlier, isInherited, isCompared } = question;
	const { format = earlier, findings } = answer;
	if (earlier < 0 || format === earlier || findings.some(isRefusal)) return answer;

	const proofs = evidence.against[earlier]!;
	if (evidence.differ(format, earlier) && (isInherited || (isCompared && proofs.count < FIRM_PROOF)))
		return { format, findings: [{ kind: "unlike earlier", records: evidence.ambiguous }] };
	if (!isCompared || question.isDisputed) return answer;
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

/**
 * Accepts a declared format unless most informative cells contradict it. Other stray cells are found when the
 * records are read.
 */
function asStated(question: Question): Answer {
	const { evidence, stated } = question;
	const { against } = evidence;
	const records = against[stated]!;
	const hasNotes = question.column.as === undefined && evidence.texts > evidence.values;
	const isRefuted =
		!hasNotes && !hasTextsAmongNumbers(question) && against.some(({ count }) => count < records.count);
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
