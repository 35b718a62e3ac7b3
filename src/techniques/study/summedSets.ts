/** Describes the sums of a column, a curve or a model for the local trial. A kind returns these from `summed`. */

import { cachedView } from "./contract/composition.ts";
import type { AnalysisSpec } from "./contract/kind.ts";
import type { Input, Quantity, Summed } from "./contract/summed.ts";
import type { StudyColumn, StudySetting, StudyTable } from "./contract/table.ts";
import { nameCutEvent, nameLevel, nameStrata } from "./contract/trialNames.ts";
import { columnOf, findColumn, type Grouping, groupingOf, groupsBy, MAX_LEVELS } from "./formula/columns.ts";
import { quotedName } from "./formula/syntax.ts";
import type { Design, Frame } from "./formula/types.ts";
import { type Imputing, imputingOf } from "./imputation/imputeKey.ts";
import type { CurveKeys } from "./survival/survivalKeys.ts";
import type { SurvivalRecords } from "./survival/survivalRecords.ts";
import { isBeyond } from "./survival/timeGrid.ts";

const BOTH = [0, 1];
/** Later multiples of a step are near those of any other step, and an analysis counts up to only some of them. */
const COMPARED_STEPS = 10;

export function summedColumn(column: StudyColumn, by?: ReturnType<typeof groupsBy>): Summed {
	return {
		subject: { column: column.name },
		columns: [column.name, ...(by?.columns ?? [])],
		by: by?.columns.filter((name) => name !== column.name) ?? [],
		quantities: [...quantitiesOf(column), ...groupsOf(by)],
		inputs: [
			{
				name: column.name,
				columns: [column.name],
				role: "tabulated",
				base: column.name,
				values: (table) => table.values(column.name),
			},
			...listGroupInputs(by),
		],
	};
}

function listGroupInputs(by: ReturnType<typeof groupsBy> | undefined): Input[] {
	if (by === undefined || by.columns.length === 0) return [];
	return [
		{
			name: by.name,
			columns: by.columns,
			role: "counted",
			base: by.name,
			levels: by.levels,
			values: by.values,
		},
	];
}

function quantitiesOf(column: StudyColumn): Quantity[] {
	const { name } = column;
	const hasLevels = column.kind === "category" ? column.levels.length <= MAX_LEVELS : "listed" in column;
	if (hasLevels) return levelsOf(groupingOf(column), name);
	return [
		{
			name,
			column: name,
			input: column.kind === "yes-no" ? name : undefined,
			groups: column.kind === "yes-no" ? BOTH : [],
			values: (table) => table.values(name),
		},
	];
}

/** All of a participant's rows are in one group of `site()`. */
function groupsOf(by: ReturnType<typeof groupsBy> | undefined): Quantity[] {
	return by?.columns.length ? levelsOf(by, by.name) : [];
}

function levelsOf({ name, levels, values }: Grouping, column: string | undefined): Quantity[] {
	return levels.map((level, index) => ({
		name: nameLevel(name, level),
		column,
		input: name,
		groups: [1],
		values: (table) => values(table).map((own) => (Number.isNaN(own) ? own : Number(own === index))),
	}));
}

/** With `revealTimes`, a curve lists every record up to its horizon, so comparing two horizons adds nothing. */
export function listCurveSets<Spec extends CurveKeys>(
	spec: Spec,
	setting: StudySetting,
	recordsOf: (spec: Spec, setting: StudySetting) => SurvivalRecords,
): Summed[] {
	const { columns, causes, strata, read } = recordsOf({ ...spec, horizon: undefined }, setting);
	const quantity = (name: string, field: "time" | "event" | "weight", groups: number[] = []): Quantity => ({
		name,
		column: findColumn(setting, name)?.name,
		groups,
		values(table) {
			const own = read(table);
			return own[field].map((value, row) => (Number.isNaN(own.group[row]) ? Number.NaN : value));
		},
	});

	const weights = findColumn(setting, spec.weights ?? "");
	const by = spec.by === undefined ? undefined : groupsBy(setting, spec.by);
	const { step, horizon, revealTimes = false } = spec;
	const [time, whole] = [
		quantity(spec.time, "time"),
		quantity(spec.event, "event", [...causes.keys(), causes.length]),
	];
	const cutAt = (end: number): Quantity => ({
		name: nameCutEvent(whole.name, end),
		groups: whole.groups,
		cut: { horizon: end, whole },
		values(table) {
			const times = time.values(table);
			return whole.values(table).map((event, row) => (isBeyond(times[row]!, end) ? 0 : event));
		},
	});
	const quantities: Quantity[] = [
		{ ...time, listed: { step, isSingle: revealTimes }, ends: listEnds(spec), role: "exposure" },
		{ ...(horizon === undefined || revealTimes ? whole : cutAt(horizon)), role: "outcome" },
		...(weights ? [{ ...quantity(weights.name, "weight"), listed: { step: undefined } }] : []),
		...[by, ...strata].flatMap(groupsOf),
	];
	const inputs = [by, ...strata].flatMap(listGroupInputs);
	// Strata change only the test, so they are no part of what the curves summarize.
	const ofTest = strata.flatMap((one) => one.columns).filter((name) => !by?.columns.includes(name));
	return [{ columns, by: ofTest, quantities, inputs, isCurve: revealTimes, gives: "curve" }];
}

function listEnds({ times = [], step, horizon }: Pick<CurveKeys, "times" | "step" | "horizon">): number[] {
	const steps = step === undefined ? [] : Array.from({ length: COMPARED_STEPS }, (_, at) => step * (at + 1));
	return [...times, ...steps, horizon ?? []].flat().filter((end) => !isBeyond(end, horizon));
}

/** Whether the inverse of a fit's covariance has the totals of its terms, or of their products with the outcome. */
export function givesTotals({ family = "" }: { readonly family?: string | undefined }): boolean {
	return ["gaussian", "poisson", "quasipoisson", "gamma"].includes(family);
}

interface ModelKeys extends Imputing {
	readonly family?: string | undefined;
	readonly horizon?: number | undefined;
	/** A common baseline counts the events in each interval of `step`, or in bins that it narrows down. */
	readonly baseline?: string | undefined;
	readonly step?: number | undefined;
	readonly revealTimes?: boolean | undefined;
}

export function listModelSets(
	design: Design,
	spec: AnalysisSpec & ModelKeys,
	setting: StudySetting,
): Summed[] {
	const complete = summedModel(design, spec);
	if (!spec.impute) return [complete];

	// Pooled counts decide which columns are imputed, so the fit may have either set of rows.
	const imputed = [...new Set(design.terms.flatMap(({ columns }) => columns))];
	const filled = cachedView((table) => withGapsFilled(table, imputed));
	const ofFilled = (one: Quantity): Quantity => ({
		...one,
		cut: one.cut && { ...one.cut, whole: ofFilled(one.cut.whole) },
		values: (table) => one.values(filled(table)),
	});
	const quantities = complete.quantities.map(ofFilled);
	return [
		{ ...complete, subject: { table: "complete" }, isFallback: true },
		{ ...complete, subject: { table: "imputed" }, quantities, gives: undefined },
		...imputed.map((name) => summedColumn(columnOf(setting, name))),
		...(spec.smallLevels ? listMergedSets(design, spec, setting) : []),
	];
}

/** Imputation guards each of its categories, even one that is no factor of the model, so it merges their levels too. */
function listMergedSets({ terms, strataColumns }: Design, spec: Imputing, setting: StudySetting): Summed[] {
	const names = [
		...terms.flatMap(({ columns }) => columns),
		...strataColumns,
		...imputingOf(spec)!.auxiliary,
	];
	return [...new Set(names)]
		.map((name) => columnOf(setting, name))
		.filter(({ kind }) => kind === "category")
		.map((column) => ({ ...summedColumn(column), inputs: listGroupInputs(groupsBy(setting, column.name)) }));
}

/** Stands in for imputed values. A gap gets the value before it, because a constant could be an outlier. */
function withGapsFilled(table: StudyTable, columns: readonly string[]): StudyTable {
	const filled = new Map(
		columns.map((name) => {
			const values = table.values(name);
			let last = values.findLast((value) => !Number.isNaN(value)) ?? Number.NaN;
			const own = values.map((value) => {
				if (!Number.isNaN(value)) last = value;
				return last;
			});
			return [name, own];
		}),
	);
	return { ...table, values: (name) => filled.get(name) ?? table.values(name) };
}

export function summedModel(
	design: Design,
	{ family, horizon, baseline, step, revealTimes }: ModelKeys,
): Summed {
	const { terms, response, time, start, offset, weights, strata, columns, inputs } = design;
	const quantity = (name: string, valueAt: (frame: Frame, row: number) => number, groups: number[] = []) => ({
		name,
		column: columns.find((column) => isPlain(name, column)),
		groups,
		values(table: StudyTable) {
			const frame = design.frame(table);
			const values = new Float64Array(table.rows).fill(Number.NaN);
			for (let row = 0; row < frame.rows; row++) values[frame.sourceRows[row]!] = valueAt(frame, row);
			return values;
		},
	});

	const listed = baseline === "common" || revealTimes ? { step, isSingle: revealTimes } : undefined;
	const whole = quantity(response.name, ({ y }, row) => y[row]!, response.levels && BOTH);
	const cutAt = ({ y, time }: Frame, row: number) => (isBeyond(time[row]!, horizon) ? 0 : y[row]!);
	const outcome =
		horizon === undefined || !time
			? whole
			: { ...quantity(nameCutEvent(whole.name, horizon), cutAt, whole.groups), cut: { horizon, whole } };
	const readField = (name: string, field: "time" | "start" | "offset" | "weight" | "stratum") =>
		quantity(name, (frame, row) => frame[field]![row]!);
	const withRole = (role: Quantity["role"], one: Quantity) => ({ ...one, role });
	const ends = listEnds({ step, horizon });
	const quantities: Quantity[] = [
		...(time ? [withRole("time", { ...readField(time.name, "time"), listed, ends })] : []),
		withRole("outcome", outcome),
		...(start ? [withRole("time", readField(start.name, "start"))] : []),
		...(offset ? [withRole("exposure", readField(offset.name, "offset"))] : []),
		...(weights ? [readField(weights.name, "weight")] : []),
		...(strata.length > 0
			? [withRole("strata", { ...readField(nameStrata(strata), "stratum"), columns: design.strataColumns })]
			: []),
		...terms.flatMap(({ name, levels, isIndicator, columns: own }, j) => {
			if (own.length === 0) return [];
			const factor = levels.length === 1 ? design.factors[levels[0]!.factor]! : undefined;
			const isLevel = factor && name === factor.name + factor.levels[levels[0]!.level];
			const groups = factor && factor.levels.length > 2 ? [1] : BOTH;
			const term = quantity(name, ({ x }, row) => x[row * terms.length + j]!, isIndicator ? groups : []);
			if (isLevel) return { ...term, columns: own, column: factor.column?.name, input: factor.name };
			const column = own.find((one) => name === quotedName(one));
			const crossed =
				isIndicator && levels.length > 1 ? levels.map((one) => design.factors[one.factor]!.name) : undefined;
			return { ...term, columns: own, column, crossed, input: isIndicator ? name : undefined };
		}),
		...design.factors.flatMap(({ name, levels, column }, f): Quantity | [] => {
			const coded = terms.filter((term) => levels.some((level) => term.name === name + level));
			if (levels.length < 3 || coded.length !== levels.length - 1) return [];
			const reference = quantity(name + levels[0], (frame, row) => Number(frame.levels[f]![row] === 0), [1]);
			return {
				...reference,
				columns: coded[0]!.columns,
				column: column?.name,
				input: name,
				isReference: true,
			};
		}),
	];
	return { columns, quantities, inputs, gives: givesTotals({ family }) ? "totals" : "coefficients" };
}

/** Whether a part of a formula is a column, or a factor of its levels. */
function isPlain(text: string, column: string): boolean {
	const [, unary, releveled] =
		/^(?:(?:factor|as\.factor|C|strata)\((.*)|relevel\((.*), (?:ref = )?"[^"]*")\)$/.exec(text) ?? [];
	const inner = unary ?? releveled;
	return inner === undefined ? text === column || text === `\`${column}\`` : isPlain(inner, column);
}
