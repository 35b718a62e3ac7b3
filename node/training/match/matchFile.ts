/**
 * Compares a file with the schema that a job asks for, and drafts the mapping that would read it. It finds all mismatches
 * in one pass. The results depend on the records, so they are only for the file's operator.
 */
import { columnsNamed } from "../../../src/data/columnOrder.ts";
import { ANY_NUMBER } from "../../../src/data/features/cellCodes.ts";
import type { StatedFormats } from "../../../src/data/features/columnFormat.ts";
import { columnsOf, type FeatureColumn } from "../../../src/data/features/featureColumns.ts";
import { caseless, normalText } from "../../../src/data/features/text.ts";
import { mayBeAbsent } from "../../../src/data/mapping/check.ts";
import { type ColumnMapping, entriesOf, ignoredBy, type Mapping } from "../../../src/data/mapping/keys.ts";
import type { DatasetSchema } from "../../../src/data/schema.ts";
import type { Proposal } from "../../../src/techniques/queries/proposal.ts";
import type { Mismatch } from "../../api/jobs/fileFit.ts";
import { addCounts } from "../../data/describing/columnLook.ts";
import { statedCodeTest } from "../../data/describing/distinctValues.ts";
import { UNNAMED_CLASS } from "../../data/measuring/measuredSchema.ts";
import { findCandidates } from "./columns.ts";
import { type Answers, type Cells, type Finding, findAnswer, type Pair } from "./findings.ts";
import { matchFlagCodes } from "./flags.ts";
import { withdrawRecoding } from "./outdatedCodes.ts";
import { describeFinding } from "./sentences.ts";
import { holdsOtherAges, matchUnit } from "./units.ts";
import { isUsableTarget, matchValues } from "./values.ts";

export interface SeenFile {
	readonly header: readonly string[];
	/** By the file's column. A column without an entry counts as empty. */
	readonly cells: ReadonlyMap<string, Cells>;
}

export interface MatchOptions {
	readonly mapping?: Mapping | undefined;
	/** Whether `mapping` is that of an earlier delivery, which this file may no longer fit. */
	readonly isInherited?: boolean | undefined;
	readonly answers?: Readonly<Record<string, string>> | undefined;
	readonly stated?: StatedFormats | undefined;
}

export interface Match {
	readonly mismatches: Mismatch[];
	/** The given mapping with every suggestion and answer. */
	readonly mapping: Mapping;
	/**
	 * The given mapping, with only the names that differ in case or separators, and the other columns as ignored. Undefined
	 * if that does not find every column, or cannot read the label.
	 */
	readonly unchanged: Mapping | undefined;
	/** The file's columns that hold the label, or the time and the event. */
	readonly targetColumns: string[];
}

export function matchFile(expected: Proposal, file: SeenFile, options: MatchOptions = {}): Match {
	const { schema, targets } = expected;
	const answers: Answers = new Map(Object.entries(options.answers ?? {}));
	const { entries, lacked, ignored } = placeByName(schema, file.header, options);
	const buildPair = preparePairs(expected, file, options.stated);
	const findPair = (name: string) => {
		const entry = entries.get(name);
		return entry?.absent || entry === undefined ? undefined : buildPair(name, entry.column ?? name, entry);
	};
	const isUsable = (name: string) => {
		const pair = findPair(name);
		return pair?.isTarget ? isUsableTarget(pair) : !entries.get(name)?.absent;
	};
	const isReadable = lacked.length === 0 && targets.every(isUsable);
	const unchanged = isReadable ? buildMapping(schema, entries, file.header) : undefined;

	const spare = listSpareColumns(entries, file.header).filter((name) => !ignored.has(name));
	const candidates = findCandidates(lacked, spare, (name, fileColumn) => buildPair(name, fileColumn, {}));
	const findings: Finding[] = [];
	const taken = new Set<string>();
	for (const name of lacked) {
		const facts = { id: `column:${name}`, column: name };
		const { sure, doubtful = [], isLikely } = candidates.get(name) ?? {};
		const choices = doubtful.filter((one) => !taken.has(one));
		const fileColumn = sure ?? findAnswer(answers, facts.id, choices);
		const question = fileColumn === undefined && choices.length > 0 && { choices };
		if (fileColumn) {
			taken.add(fileColumn);
			entries.set(name, { column: fileColumn });
			findings.push({ ...facts, code: "renamed_column", status: "suggested", fileColumn });
		} else if (mayBeAbsent(name, schema) && !targets.includes(name)) {
			entries.set(name, { absent: true });
			// An approval cannot be taken back, so a column that the file probably has is not dropped without an answer.
			const unanswered = isLikely ? "blocking" : "question";
			findings.push({
				...facts,
				code: "absent_column",
				status: question ? unanswered : "suggested",
				...question,
			});
		} else findings.push({ ...facts, code: "missing_column", status: "blocking", ...question });
	}

	for (const [name, entry] of options.isInherited ? entries : []) {
		const asWritten = entry.absent ? undefined : buildPair(name, entry.column ?? name, {});
		const withdrawn = asWritten && withdrawRecoding(asWritten, entry);
		if (withdrawn === undefined) continue;
		findings.push(...withdrawn.findings);
		entries.set(name, withdrawn.entry);
	}

	const pairs = new Map([...entries.keys()].map((name) => [name, findPair(name)]));
	const hasOtherAges = [...pairs.values()].some((pair) => pair && holdsOtherAges(pair));
	const context = { answers, isInherited: options.isInherited === true, hasOtherAges };
	for (const [name, pair] of pairs) {
		if (entries.get(name)!.absent && targets.includes(name))
			findings.push({ id: `column:${name}`, column: name, code: "missing_column", status: "blocking" });
		if (pair === undefined) continue;
		const ofValues = matchValues(pair, answers, name === targets[1]);
		const translated = { ...pair, entry: ofValues.entry };
		const ofUnit =
			pair.column.kind === "number"
				? (matchFlagCodes(translated, answers) ?? matchUnit(translated, context))
				: undefined;
		findings.push(...ofValues.findings, ...(ofUnit?.findings ?? []));
		entries.set(name, (ofUnit ?? ofValues).entry);
	}

	const order = new Map(columnsNamed(schema).map((name, index) => [name, index]));
	return {
		mismatches: findings
			.sort((one, other) => order.get(one.column)! - order.get(other.column)!)
			.map((finding) => ({
				...finding,
				message: describeFinding(finding, pairs.get(finding.column)?.isTarget === true, schema),
			})),
		mapping: buildMapping(schema, entries, file.header),
		unchanged,
		targetColumns: targets.flatMap((name) => findPair(name)?.fileColumn ?? []),
	};
}

/** Finds the columns whose names differ from the schema's, or the mapping's, at most in case and separators. */
function placeByName(
	schema: DatasetSchema,
	header: readonly string[],
	{ mapping = {}, isInherited }: MatchOptions,
) {
	const simplify = (name: string) => caseless(name).replace(/[\s_.-]+/g, "");
	const [exact, alike] = [new Set(header), Map.groupBy(header, simplify)];
	const find = (name: string) => {
		const [first, ...others] = alike.get(simplify(name)) ?? [];
		if (exact.has(name)) return name;
		return others.length === 0 ? first : undefined;
	};
	const given = entriesOf(mapping);
	const ignored = new Set(ignoredBy(mapping));
	const entries = new Map<string, ColumnMapping>();
	const lacked: string[] = [];
	for (const name of columnsNamed(schema)) {
		const entry = given.get(name) ?? {};
		const column = entry.absent ? undefined : find(entry.column ?? name);
		const ownName = isInherited ? find(name) : undefined;
		if (column !== undefined) entries.set(name, { ...entry, column });
		// A column that has returned, or now has the schema's name, loses its inherited entry.
		else if (ownName !== undefined && !ignored.has(ownName)) entries.set(name, { column: ownName });
		else if (entry.absent) entries.set(name, entry);
		else lacked.push(name);
	}
	return { entries, lacked, ignored };
}

function listSpareColumns(entries: ReadonlyMap<string, ColumnMapping>, header: readonly string[]): string[] {
	const read = new Set([...entries].flatMap(([name, { column = name, absent }]) => (absent ? [] : column)));
	return header.filter((name) => !read.has(name));
}

function buildMapping(
	{ ignore: ignoredInSchema = [] }: DatasetSchema,
	entries: ReadonlyMap<string, ColumnMapping>,
	header: readonly string[],
): Mapping {
	const known = new Set(ignoredInSchema);
	const ignore = listSpareColumns(entries, header).filter((name) => !known.has(name));
	const needed = [...entries].flatMap(([name, { column, ...others }]) => {
		const entry = { ...(column !== undefined && column !== name && { column }), ...others };
		return Object.keys(entry).length === 0 ? [] : [[name, entry] as const];
	});
	return { ...Object.fromEntries(needed), ...(ignore.length > 0 && { ignore }) };
}

/** Returns the columns of a schema whose cells are decoded, with its label as one of them. */
export function listDecodedColumns({ features, label }: DatasetSchema): readonly FeatureColumn[] {
	const columns = "columns" in features ? columnsOf(features) : [];
	if (label.kind === "number") return [...columns, { ...ANY_NUMBER, name: label.column }];
	if (label.kind !== "class") return columns;
	return [...columns, { kind: "category", name: label.column, values: label.classes }];
}

function preparePairs({ schema, targets, ranges }: Proposal, file: SeenFile, stated: StatedFormats = {}) {
	const columns = new Map(listDecodedColumns(schema).map((column) => [column.name, column]));
	const { label } = schema;
	// A label with a class for all unnamed values may hold any value.
	const lenient = label.kind === "class" && label.otherwise === UNNAMED_CLASS ? label.column : undefined;
	const expectedRanges = new Map(ranges.map(({ column, ...range }) => [column, range]));
	return (name: string, fileColumn: string, entry: ColumnMapping): Pair | undefined => {
		const column = columns.get(name);
		if (column === undefined) return undefined;
		const formats = [column, entry, stated, stated.formats?.[fileColumn]];
		const isCode = statedCodeTest(name, {
			missingValues: formats.flatMap((one) => one?.missingValues ?? []),
		});
		const counts = addCounts(file.cells.get(fileColumn) ?? [], normalText);
		const cells = new Map([...counts].filter(([text]) => !isCode(text)));
		return {
			column,
			fileColumn,
			cells,
			entry,
			isTarget: targets.includes(name) && name !== lenient,
			expectedRange: expectedRanges.get(name),
		};
	};
}
