/** Compares the values of a file's column with the schema's: categories, classes, and cells of another kind. */
import { categoryIndex } from "#src/data/features/categories.ts";
import { isMissingWord, valueReader } from "#src/data/features/cellCodes.ts";
import type { FeatureColumn } from "#src/data/features/featureColumns.ts";
import { readerOf } from "../../data/describing/columnLook.ts";
import { valuesAmong } from "../../data/describing/distinctValues.ts";
import { MAX_STRAY_LABEL_SHARE } from "../options.ts";
import {
	type Answers,
	type Cells,
	countCells,
	type Finding,
	findAnswer,
	type Outcome,
	type Pair,
} from "./findings.ts";
import { translateFlag } from "./flags.ts";
import { isMisspelling, isShortForm, pairOpposites, simplifyValue } from "./spellings.ts";

/** The share of unknown cells that is worth a warning. An open list names only the proposer's frequent values. */
const MANY_UNKNOWN = { closed: 0.1, open: 0.5 };
/** The limits on how many of a column's most frequent values are paired, asked about and shown. */
const MAX_VALUES = { paired: 200, asked: 12, shown: 5 };

/** Returns the values that a column lists, or undefined if it has no names for them. */
export function listValues(column: FeatureColumn): readonly string[] | undefined {
	if (column.kind === "yes-no") return ["yes", "no"];
	return column.kind === "category" && !column.hashed && column.values.length > 0 ? column.values : undefined;
}

/** Returns a column's cells that are not missing, and those of them that neither the schema nor the mapping reads. */
export function sortCells({ column, cells, entry }: Pair): { present: Cells; unknown: Cells } {
	const texts = [...cells.keys()];
	const findMapped = categoryIndex(Object.keys(entry.values ?? {}));
	const isValue = buildValueTest(column, texts);
	// A word such as "none" may be an answer or a class that the proposer's file lacks.
	const words = new Set(listValues(column) ? valuesAmong(texts) : []);
	const present = [...cells]
		.filter(([text]) => isValue(text) || words.has(text) || !isMissingWord(text))
		.sort(([, one], [, other]) => other - one);
	return {
		present: new Map(present),
		unknown: new Map(present.filter(([text]) => findMapped(text) < 0 && !isValue(text))),
	};
}

function buildValueTest(column: FeatureColumn, texts: readonly string[]): (text: string) => boolean {
	if (listValues(column) !== undefined) {
		const read = valueReader(column, {});
		return (text) => read(text) !== undefined;
	}
	if (column.kind !== "number" && column.kind !== "date" && column.kind !== "timestamp")
		return (text) => !isMissingWord(text);
	const read = readerOf({ name: column.name, kind: column.kind === "number" ? "number" : "date" }, texts);
	return (text) => Number.isFinite(read(text));
}

/** Whether the training could use a label as the file writes it. */
export function isUsableTarget(pair: Pair): boolean {
	const { present, unknown } = sortCells(pair);
	return present.size > 0 && countCells(unknown) <= MAX_STRAY_LABEL_SHARE * countCells(present);
}

/** @param isEvent whether the column is a survival model's event */
export function matchValues(pair: Pair, answers: Answers, isEvent = false): Outcome {
	const { column, fileColumn, isTarget, entry } = pair;
	const { present, unknown } = sortCells(pair);
	const facts = { id: `values:${column.name}`, column: column.name, fileColumn };
	if (isTarget && present.size === 0)
		return { findings: [{ ...facts, code: "empty_label", status: "blocking" }], entry };

	const expected = listValues(column);
	const { translated, questions, isRecoded } = expected
		? pairValues(pair, { present, unknown, expected, isEvent })
		: {
				translated: translateFlag(pair, present, unknown, isEvent),
				questions: new Map<string, string[]>(),
				isRecoded: false,
			};
	const isDeclined = answers.get(facts.id) === "";
	if (isDeclined) translated.clear();
	// A label's classes and shifted codes still need their own answers, because declining them loses records or cells.
	const defaultAnswer = isDeclined && !isTarget && !isRecoded ? "" : undefined;
	const isOpen = column.kind === "category" && column.codes === true;
	const kept: [string, string][] = [];
	const findings: Finding[] = [];
	const measureShare = (values: Iterable<string>) =>
		countCells(Array.from(values, (value) => [value, present.get(value)!] as const)) / countCells(present);

	const left = new Set([...unknown.keys(), ...questions.keys()].filter((value) => !translated.has(value)));
	for (const [value, choices] of questions) {
		const id = `value:${JSON.stringify([column.name, value])}`;
		const answer = findAnswer(answers, id, choices) ?? defaultAnswer;
		if (answer) translated.set(value, answer);
		if (answer !== "") left.delete(value);
		// The mapping records a category of the file's own, so that the next delivery does not raise the question again.
		if (answer === "" && isOpen && !isTarget && !isRecoded) kept.push([value, value]);
		if (answer !== undefined) continue;
		const status =
			isTarget && (isRecoded || measureShare(questions.keys()) > MAX_STRAY_LABEL_SHARE)
				? "blocking"
				: "question";
		findings.push({
			...facts,
			id,
			code: "unknown_values",
			status,
			values: [value],
			share: measureShare([value]),
			choices,
			...(isRecoded && !isTarget && { countsAsMissing: true }),
		});
	}
	if (translated.size > 0) {
		const translations = [...translated].map(([from, to]) => ({ from, to }));
		findings.unshift({ ...facts, code: "other_spelling", status: "suggested", translations });
	}

	const share = left.size === 0 ? 0 : measureShare(left);
	if (isTarget ? share > 0 : share >= MANY_UNKNOWN[isOpen ? "open" : "closed"])
		findings.push({
			...facts,
			id: `unknown:${column.name}`,
			code: expected ? "unknown_values" : "unreadable_cells",
			status: isTarget && share > MAX_STRAY_LABEL_SHARE ? "blocking" : "warning",
			values: [...left].slice(0, MAX_VALUES.shown),
			share,
			...(expected && { expected: [...expected] }),
		});

	// Until they are paired, such codes are not read, because the schema may give them another meaning.
	const unread =
		isRecoded && !isTarget ? [...questions.keys()].filter((value) => !translated.has(value)) : [];
	const added = [...translated, ...kept];
	return {
		findings,
		entry: {
			...entry,
			...(added.length > 0 && { values: { ...entry.values, ...Object.fromEntries(added) } }),
			...(unread.length > 0 && { missingValues: [...(entry.missingValues ?? []), ...unread] }),
		},
	};
}

interface Compared {
	readonly present: Cells;
	readonly unknown: Cells;
	readonly expected: readonly string[];
	readonly isEvent: boolean;
}

interface Pairing {
	/** The schema's value for those of the file's that certainly have one. */
	readonly translated: Map<string, string>;
	/** The possible values for the doubtful ones. */
	readonly questions: Map<string, string[]>;
	/** Whether even the codes that the schema knows are in doubt, as 1 is if the file has 1 and 2 for 0 and 1. */
	readonly isRecoded: boolean;
}

function pairValues({ column, fileColumn, isTarget, entry }: Pair, compared: Compared): Pairing {
	const { present, unknown, expected, isEvent } = compared;
	const read = valueReader(column, {});
	// The codes of a yes-no column are 1 for yes and 0 for no.
	const findListed = (value: string) =>
		column.kind === "yes-no" ? ["no", "yes"][read(value) ?? -1] : expected[read(value) ?? -1];
	const stated = Object.keys(entry.values ?? {});
	const findStated = categoryIndex(stated);
	const findTarget = (value: string) => entry.values?.[stated[findStated(value)]!] ?? findListed(value);

	const theirs = { name: column.name, cells: new Map(expected.map((value) => [value, 1])) };
	const opposites = pairOpposites({ name: fileColumn, cells: present }, theirs, isEvent);
	const translated = new Map(
		[...opposites].filter(([from, to]) => findStated(from) < 0 && findListed(from) !== to),
	);
	const simplified = Map.groupBy(expected, simplifyValue);
	const listOpen = () =>
		[...unknown.keys()].slice(0, MAX_VALUES.paired).filter((value) => !translated.has(value));
	for (const value of listOpen()) {
		const alike = simplified.get(simplifyValue(value));
		if (alike?.length === 1) translated.set(value, alike[0]!);
	}

	const open = listOpen();
	const used = new Set([...present.keys()].map((value) => translated.get(value) ?? findTarget(value)));
	const unused = expected.slice(0, MAX_VALUES.paired).filter((value) => !used.has(value));
	const questions = new Map<string, string[]>();
	if (open.length === 0 || unused.length === 0) return { translated, questions, isRecoded: false };

	const short = open.map((value) => unused.filter((target) => isShortForm(value, target)));
	const isOneToOne = short.every(({ length }) => length === 1) && new Set(short.flat()).size === open.length;
	// One abbreviation may be chance, as with the wards "A" and "Acute".
	if (isOneToOne && open.length > 1) {
		for (const [index, value] of open.entries()) translated.set(value, short[index]![0]!);
		return { translated, questions, isRecoded: false };
	}

	const isClosed = isTarget || column.kind !== "category" || !column.codes;
	const openShare =
		countCells([...unknown].filter(([value]) => !translated.has(value))) / countCells(present);
	const isWorthAsking =
		openShare > (isTarget ? MAX_STRAY_LABEL_SHARE : MANY_UNKNOWN[isClosed ? "closed" : "open"]);
	if (
		(isWorthAsking || isTarget) &&
		isShifted(
			[...present.keys()].filter((value) => findStated(value) < 0),
			column,
		)
	) {
		for (const value of present.keys()) if (findStated(value) < 0) questions.set(value, [...expected]);
		return { translated: new Map(), questions, isRecoded: true };
	}

	const asksAll =
		isWorthAsking && open.length <= Math.min(MAX_VALUES.asked, isTarget ? Infinity : unused.length);
	for (const [index, value] of open.entries()) {
		const likely = [
			...new Set([...short[index]!, ...unused.filter((target) => isMisspelling(value, target))]),
		];
		const choices = asksAll ? [...new Set([...likely, ...unused])] : likely;
		if (choices.length > 0 && questions.size < MAX_VALUES.asked) questions.set(value, choices);
	}
	return { translated, questions, isRecoded: false };
}

/** Whether a file numbers the same count of values from another start than the schema does. */
function isShifted(values: readonly string[], column: FeatureColumn): boolean {
	const listed = column.kind === "category" ? column.values : ["0", "1"];
	const [own, theirs] = [values, listed].map((some) => some.map(Number).sort((a, b) => a - b)) as [
		number[],
		number[],
	];
	const shift = own[0]! - theirs[0]!;
	const isSameCount = own.length === theirs.length && own.length <= MAX_VALUES.asked;
	return isSameCount && Math.abs(shift) === 1 && own.every((code, index) => code - theirs[index]! === shift);
}
