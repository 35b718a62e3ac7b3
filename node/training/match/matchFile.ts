/**
 * Compares a file with the schema that a job asks for, and drafts the mapping that would read it. It finds all mismatches
 * in one pass. The results depend on the records, so they are only for the file's operator.
 */
import { columnsNamed } from "#src/data/columnOrder.ts";
import { ANY_NUMBER } from "#src/data/features/cellCodes.ts";
import type { StatedFormats } from "#src/data/features/columnFormat.ts";
import { columnsOf, type FeatureColumn } from "#src/data/features/featureColumns.ts";
import { normalText } from "#src/data/features/text.ts";
import { mayBeAbsent } from "#src/data/mapping/check.ts";
import { type ColumnMapping, entriesOf, type Mapping } from "#src/data/mapping/keys.ts";
import type { DatasetSchema } from "#src/data/schema.ts";
import type { Proposal } from "#src/techniques/queries/proposal.ts";
import type { Mismatch } from "../../api/jobs/fileFit.ts";
import { addCounts } from "../../data/describing/columnLook.ts";
import { statedCodeTest } from "../../data/describing/distinctValues.ts";
import { UNNAMED_CLASS } from "../../data/measuring/measuredSchema.ts";
import { findCandidates } from "./columns.ts";
import { reuseEntry } from "./earlierMapping.ts";
import type { Answers, Cells, Finding, Pair } from "./findings.ts";
import { matchFlagCodes } from "./flags.ts";
import { listLikelyAnswers } from "./likelyAnswers.ts";
import { withdrawRecoding } from "./outdatedCodes.ts";
import { buildMapping, listSpareColumns, placeByName, readNamedColumns } from "./placement.ts";
import { describeFinding } from "./sentences.ts";
import { holdsOtherAges, matchUnit } from "./units.ts";
import { isUsableTarget, matchValues } from "./values.ts";
import { quoted } from "./warningText.ts";

export interface SeenFile {
	readonly header: readonly string[];
	/** By the file's column. A column without an entry counts as empty. */
	readonly cells: ReadonlyMap<string, Cells>;
}

export interface MatchOptions {
	readonly mapping?: Mapping | undefined;
	/** Whether `mapping` is that of an earlier delivery, which this file may no longer fit. */
	readonly isInherited?: boolean | undefined;
	/** The mapping that the operator has accepted for this file in another job. What fits of it is suggested. */
	readonly earlier?: Mapping | undefined;
	readonly answers?: Readonly<Record<string, string>> | undefined;
	readonly stated?: StatedFormats | undefined;
	/** What expects the columns. The default is `job`. A schema alone has no ranges that would reveal another unit. */
	readonly owner?: "job" | "schema";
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

/**
 * Where one column is the likely answer to a question, it also reports what that answer would bring up.
 * @throws AlthingError `data.bad_mapping` for an answer that names an unknown column
 */
export function matchFile(expected: Proposal, file: SeenFile, options: MatchOptions = {}): Match {
	const match = compareColumns(expected, file, options);
	const likely = listLikelyAnswers(match.mismatches);
	if (likely.size === 0) return match;

	const answers = { ...options.answers, ...Object.fromEntries(likely) };
	const assumed = compareColumns(expected, file, { ...options, answers }).mismatches;
	const mismatches = match.mismatches.flatMap((question) => {
		if (!likely.has(question.id)) return question;
		const following = assumed.filter(({ id, column }) => column === question.column && id !== question.id);
		const effects = following.filter(({ choices }) => !choices).map(({ message }) => message);
		const condition = `If ${quoted([question.column])} is your ${quoted([likely.get(question.id)!])}:`;
		return [
			{
				...question,
				message: [question.message, ...(effects.length > 0 ? ["If so:"] : []), ...effects].join(" "),
			},
			...following
				.filter(({ choices }) => choices)
				.map((one) => ({ ...one, message: `${condition} ${one.message}` })),
		];
	});
	return { ...match, mismatches };
}

function compareColumns(expected: Proposal, file: SeenFile, options: MatchOptions): Match {
	const { schema, targets } = expected;
	const answers: Answers = new Map(Object.entries(options.answers ?? {}));
	const named = readNamedColumns(schema, file.header, answers);
	const earlier = entriesOf(options.earlier ?? {});
	const { entries, lacked, ignored } = placeByName(schema, file.header, options, named);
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
	const decided = new Map(named);
	for (const name of lacked) {
		const { column = "" } = earlier.get(name) ?? {};
		const isFree = spare.includes(column) && ![...decided.values()].includes(column);
		if (isFree && !decided.has(name)) decided.set(name, column);
	}
	const taken = new Set(decided.values());
	const candidates = findCandidates(
		lacked.filter((name) => !decided.has(name)),
		spare.filter((name) => !taken.has(name)),
		(name, fileColumn) => buildPair(name, fileColumn, {}),
	);
	const findings: Finding[] = [];
	for (const name of lacked) {
		const facts = { id: `column:${name}`, column: name };
		const { sure, doubtful = [], isLikely } = candidates.get(name) ?? {};
		const choices = earlier.get(name)?.absent && !targets.includes(name) ? [] : [...doubtful];
		const fileColumn = decided.get(name) ?? sure;
		const question = fileColumn === undefined && choices.length > 0 && { choices };
		if (fileColumn) {
			entries.set(name, { column: fileColumn });
			findings.push({ ...facts, code: "renamed_column", status: "suggested", fileColumn });
		} else if (mayBeAbsent(name, schema) && !targets.includes(name)) {
			entries.set(name, { absent: true });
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
	const context = {
		answers,
		isInherited: options.isInherited === true,
		hasOtherAges,
		asksForUnknownUnits: options.owner === "schema",
	};
	for (const [name, pair] of pairs) {
		if (entries.get(name)!.absent && targets.includes(name))
			findings.push({ id: `column:${name}`, column: name, code: "missing_column", status: "blocking" });
		if (pair === undefined) continue;
		const reused = reuseEntry(pair, earlier.get(name), answers);
		const ofValues = matchValues({ ...pair, entry: reused.entry }, answers, name === targets[1]);
		const translated = { ...pair, entry: ofValues.entry };
		const ofUnit =
			pair.column.kind === "number"
				? (matchFlagCodes(translated, answers) ?? matchUnit(translated, context))
				: undefined;
		findings.push(...reused.findings, ...ofValues.findings, ...(ofUnit?.findings ?? []));
		entries.set(name, (ofUnit ?? ofValues).entry);
	}

	const unused = listSpareColumns(entries, file.header);
	const order = new Map(columnsNamed(schema).map((name, index) => [name, index]));
	return {
		mismatches: findings
			.sort((one, other) => order.get(one.column)! - order.get(other.column)!)
			.map((finding) => ({
				...finding,
				message: describeFinding(
					finding,
					pairs.get(finding.column)?.isTarget === true,
					schema,
					unused,
					options.owner,
				),
			})),
		mapping: buildMapping(schema, entries, file.header),
		unchanged,
		targetColumns: targets.flatMap((name) => findPair(name)?.fileColumn ?? []),
	};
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
