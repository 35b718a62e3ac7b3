/** Plans the measurement of a file without a schema, and rejects what would fail after its charge. */

import { AlthingError } from "#crypto/error.ts";
import { tokensOf } from "#src/data/expressions/tokens.ts";
import { caseless } from "#src/data/features/text.ts";
import { isIdentifierName } from "#src/data/identifierNames.ts";
import type { DatasetSchema } from "#src/data/schema.ts";
import { MAX_DESCRIBED_COLUMNS, tooManyToDescribe } from "../../data/files/limits.ts";
import type { FileTallies, UndescribedFile } from "../../data/measuring/fileTallies.ts";
import { rehearseColumns } from "../../data/measuring/findings.ts";
import { schemaOf, withLabelAsFeature, withNamedClassesOnly } from "../../data/measuring/measuredSchema.ts";
import {
	type Declaration,
	type MeasuringPlan,
	measuringShareOf,
	planExactReading,
	planMeasuring,
	undeclaredFeatures,
} from "../../data/measuring/measuringPlan.ts";
import { choosePredictedFlag, fileLabel, isCohortError, namedColumns, trainedSchema } from "../cohort.ts";
import { badDeclaration, declarationsOf, noColumn } from "../declarations.ts";
import { derivedColumnOf } from "../derivationArguments.ts";
import { isForAdditive, labelKindFor } from "../models.ts";
import { isPrivate, MAX_STRAY_LABEL_SHARE, MIN_NAMED_UNITS, type TrainOptions } from "../options.ts";
import { shortConditionOf } from "../shortConditions.ts";
import { kindWarnings, requireNoCodes } from "./kindCheck.ts";
import { openColumns, tooFewRecords } from "./smallTable.ts";

/**
 * With counts this many standard deviations too high, the estimated schema yields about the largest possible
 * model.
 */
export const LUCKY_SIGMAS = 3;
/** A finding must hold with counts this many standard deviations off to count as reliable. */
const CAUTION_SIGMAS = -2;

export interface Planned {
	readonly plan: MeasuringPlan;
	readonly tallies: FileTallies;
	/** Whether the label's classes that are too rare to be named may form a class of their own. */
	readonly mergesRareClasses: boolean;
	/** The rare JSON keys that no flag names. The plan lacks them, because every name in a schema is public. */
	readonly hidden: readonly string[];
	/** Warnings to show before the charge, while a flag can still settle them for free. */
	readonly doubts: readonly string[];
}

/**
 * Refuses a file with too many columns to measure, before the engine allocates buffers for each.
 * @throws AlthingError `data.past_limit`, `train.*`
 */
export function requireFewColumns(options: TrainOptions, header: readonly string[]): void {
	if (header.length <= MAX_DESCRIBED_COLUMNS) return;
	const toMeasure = undeclaredFeatures({
		header: options.features === undefined ? header : [...namedColumns(header, options)],
		label: fileLabel(options),
		person: options.person,
		declared: declarationsOf(options, header),
	}).length;
	if (toMeasure > MAX_DESCRIBED_COLUMNS) throw tooManyToDescribe("The file", toMeasure);
}

/**
 * Returns the measuring plan. Charges nothing.
 * @param smallestCell without noise, the fewest records or persons that hold a named value
 * @param beforeTally called once the flags fit the header
 * @throws AlthingError `train.*`, `data.*`, `expression.*`
 */
export async function planFile(
	options: TrainOptions,
	name: string,
	file: UndescribedFile,
	smallestCell = MIN_NAMED_UNITS,
	beforeTally?: (planned: Pick<Planned, "plan" | "hidden">) => Promise<void>,
): Promise<Planned> {
	const { publicRows } = file;
	const { person, time, federation: isShared } = options;
	const label = fileLabel(options);
	if (label !== undefined && !file.header.includes(label)) throw noColumn(label, file.header);
	if (
		time !== undefined &&
		fileLabel({ ...options, label: time }) !== undefined &&
		!file.header.includes(time)
	)
		throw noColumn(time, file.header);
	const declared = declarationsOf(options, file.header);
	const lacked = file.partial.find(
		(name) => declared.get(name)?.kind !== "ignored" && !isIdentifierName(name),
	);
	if (lacked !== undefined)
		throw new AlthingError(
			"train.no_column",
			`Some files of the folder lack the column "${lacked}". Add it to them, or leave it out with --ignore.`,
			{ column: lacked },
		);
	const named = namedColumns(file.header, options);
	const hidden = file.rare.filter(
		(key) => !declared.has(key) && !named.has(key) && key !== label && key !== person,
	);
	const omitted = new Set(hidden);
	const header = file.header.filter((column) => !omitted.has(column));
	requireFeatures(
		header.filter((column) => column !== person),
		label,
		declared,
	);
	const labelKind = time === undefined ? labelKindFor(options) : "class";
	const columns = { header, label, labelKind, person, declared };
	const uses = {
		isShared,
		operands: namedColumns(header, { ...options, features: undefined }),
		compared: comparedColumns(header, options),
	};
	const planned = () => {
		const request = { ...columns, ...uses, publicRows };
		if (!isPrivate(options)) return planExactReading(request, smallestCell);
		const share = measuringShareOf(options, undeclaredFeatures(columns).length, publicRows);
		const training = { epsilon: options.epsilon, learnsCodes: isForAdditive(options) };
		return planMeasuring({ ...request, ...share, training });
	};
	const undeclared = header.filter((column) => !declared.has(column));
	const unused = undeclared.filter((column) => column !== label && !named.has(column));
	// If anything of a large table is measured, all of it is, so that later jobs on the dataset can use other features.
	const measuresAll = () =>
		unused.length < undeclared.length &&
		undeclaredFeatures(columns).length <= MAX_DESCRIBED_COLUMNS &&
		planned().size === "large";
	if (options.features !== undefined && !measuresAll())
		for (const column of unused) declared.set(column, { kind: "ignored" });

	const plan = planned();
	await beforeTally?.({ plan, hidden });
	const tallies = await file.tally(plan);
	requireUsable(
		plan,
		tallies,
		isShared || options.exact ? MAX_STRAY_LABEL_SHARE : 0,
		choosePredictedFlag(options),
	);
	const mergesRareClasses = !isShared && !options.exact && time === undefined;
	const cautious = rehearseColumns(plan, tallies, CAUTION_SIGMAS);
	const findings = mergesRareClasses ? cautious : withNamedClassesOnly(cautious);
	const open = openColumns(plan, tallies, findings, named);
	// The members find the range of the time together, and a model without noise finds it by itself.
	const needsRange = time !== undefined && !isShared && !options.exact && findings.get(time)?.isWide;
	if (needsRange && !open.some(({ name }) => name === time)) open.push({ name: time, kind: "number" });
	if (open.length > 0) throw tooFewRecords(name, plan, tallies, open);

	const lucky = rehearseColumns(plan, tallies, LUCKY_SIGMAS);
	if (schemaOf(name, plan, lucky) === undefined) throw noFeatures();
	requireNoCodes(tallies, lucky);
	const expected = schemaOf(name, plan, findings);
	requireCohort(expected && withLabelAsFeature(expected), options);
	return { plan, tallies, mergesRareClasses, hidden, doubts: kindWarnings(tallies, lucky, label) };
}

const COMPARISON = /^(?:[<>]=?|<>|[!=]?=|between)$/;

/** Returns the columns of the conditions that compare one column directly with another, as `left > came` does. */
function comparedColumns(header: readonly string[], { where = [], derive = [] }: TrainOptions): Set<string> {
	const columnOf = new Map(header.map((name) => [caseless(name), name]));
	const expressions = [
		...where.filter(
			(text) =>
				shortConditionOf(
					text,
					header.map((name) => ({ name })),
				) === undefined,
		),
		...derive.map((text) => String(derivedColumnOf(text).expression)),
	];
	const compared = expressions.flatMap((text) => {
		const words = tokensOf(text).map(({ kind, value }) => (kind === "text" ? "" : caseless(value)));
		return words.flatMap((word, at) => {
			const around = COMPARISON.test(word) ? [at - 1, at + 1, ...(word === "between" ? [at + 3] : [])] : [];
			const names = around.flatMap((place) => columnOf.get(words[place] ?? "") ?? []);
			return names.length > 1 ? names : [];
		});
	});
	return new Set(compared);
}

/**
 * Rejects, before the charge, cohort flags that the measured schema would probably not support.
 * @param expected a rehearsed schema, which must not leave this function
 */
function requireCohort(expected: DatasetSchema | undefined, options: TrainOptions): void {
	try {
		if (expected !== undefined) trainedSchema(expected, options);
	} catch (error) {
		if (!isCohortError(error)) throw error;
		const advice =
			"If a column or category is too rare to be detected with differential privacy, or is read as the wrong type, declare it with --bounds or --categories.";
		throw new AlthingError(error.code, `${error.message}\n${advice}`, error.facts);
	}
}

/** @throws AlthingError `data.duplicate_column`, `train.no_features` */
function requireFeatures(
	header: readonly string[],
	label: string | undefined,
	declared: ReadonlyMap<string, Declaration>,
): void {
	const used = header.filter(
		(name) =>
			name === label ||
			(declared.has(name) ? declared.get(name)?.kind !== "ignored" : !isIdentifierName(name)),
	);
	const twice = [...Map.groupBy(used, (name) => name).values()].find((same) => same.length > 1)?.[0];
	if (twice !== undefined)
		throw new AlthingError("data.duplicate_column", `The header names column "${twice}" twice. Rename one.`, {
			column: twice,
		});
	if (used.every((name) => name === label)) throw noFeatures();
}

function noFeatures(): AlthingError {
	return new AlthingError(
		"train.no_features",
		"No column is left to learn from, apart from the label, identifiers and row numbers. To learn from free text, pass --text COLUMN.",
	);
}

/**
 * Rejects, before the charge, a file that would later fail registration.
 * @param strayShare the share of the labels that may be unreadable
 * @param labelFlag the flag that named the label
 * @throws AlthingError `train.bad_declaration`, `data.*`
 */
function requireUsable(
	plan: MeasuringPlan,
	tallies: FileTallies,
	strayShare: number,
	labelFlag: string,
): void {
	const { label } = plan;
	const { allRows, missingLabels, readable, filled, wholeLabel } = tallies;
	const kinds = wholeLabel?.kinds;
	const rows = allRows - missingLabels;
	const neededRows = (1 - strayShare) * rows;
	if (label !== undefined && rows + (wholeLabel?.doubtfulCells ?? 0) === 0)
		throw new AlthingError(
			"data.missing_label",
			`Label "${label}" is missing in every record. Choose another ${labelFlag}. If a word such as NA is a class, list all classes with --categories.`,
			{ column: label },
		);
	for (const [column, count] of readable) {
		const isForOthers = plan.isShared && column !== label && !filled.has(column);
		if (count === 0 && !isForOthers) throw badDeclaration(column, "no cell of the column holds such a value");
		if (column === label && count < neededRows)
			throw badDeclaration(
				column,
				`${rows - count} of ${rows} labels do not match the declaration. Extend the declaration, or remove these records`,
			);
	}
	if (label === undefined || kinds === undefined) return;
	if (
		kinds.number < neededRows &&
		rehearseColumns(plan, tallies, -LUCKY_SIGMAS).get(label)?.kind === "number"
	)
		throw new AlthingError(
			"data.not_numeric",
			`Label "${label}" is not a number in ${rows - kinds.number} of ${allRows} records. Correct or remove those records, or list all classes with --categories.`,
			{ column: label },
		);
}
