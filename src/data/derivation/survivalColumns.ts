/** Builds a survival label from a job's `time` and `event`, and reads the event from its column. */
import { categoryLookup, valueReader } from "../features/cellCodes.ts";
import type { DerivationKeys } from "../features/derivationKeys.ts";
import type { FeatureColumn } from "../features/featureColumns.ts";
import { normalText } from "../features/text.ts";
import type { SurvivalLabel } from "../survivalLabel.ts";
import { invalidDerivation } from "./compile.ts";

/** The pairs of values that need no explanation, each with the censored one first. */
const CLEAR_PAIRS = [
	["0", "1"],
	["no", "yes"],
	["n", "y"],
	["false", "true"],
	["alive", "dead"],
	["alive", "died"],
	["alive", "deceased"],
	["censored", "event"],
] as const;

/**
 * Splits `status=2` into a column's name and the value that marks the event. A name that contains `=` stays whole.
 * @param isColumn whether a text is the name of a column
 */
export function splitEventKey(
	event: string,
	isColumn: (name: string) => boolean,
): { readonly name: string; readonly value?: string } {
	if (isColumn(event)) return { name: event };
	const splits = [...event.matchAll(/==?/g)].map(({ index, 0: sign }) => ({
		name: normalText(event.slice(0, index)),
		value: normalText(event.slice(index + sign.length)).replace(/^(['"])(.+)\1$/, "$2"),
	}));
	return splits.find(({ name }) => isColumn(name)) ?? { name: event };
}

/**
 * Builds the function from a code of the event column to 1 for an event, 0 for a censored record, or NaN for neither.
 * @param value marks the event, and every other value is then censored. Without it, the column's coding must be unambiguous
 * @throws AlthingError `data.bad_derivation` if the event would have to be guessed
 */
export function buildEventReader(column: FeatureColumn, value?: string): (code: number) => number {
	const { name, kind } = column;
	if (kind !== "number" && kind !== "category" && kind !== "yes-no")
		throw invalidDerivation(
			"event",
			`${name} is a ${kind} column. Derive a condition from it, such as ${name} is not null, and name that as the event.`,
		);
	if (value === undefined) {
		const [censored, event] = findClearCodes(column);
		return (code) => (code === event || code === censored ? Number(code === event) : Number.NaN);
	}

	const event = valueReader(column, {})(value);
	if (
		event === undefined ||
		(column.kind === "number" && (event < column.bounds[0] || event > column.bounds[1]))
	)
		throw invalidDerivation(
			"event",
			`${JSON.stringify(value)} is not a value of ${name}, which has ${describeValues(column)}.`,
		);
	return (code) => (Number.isNaN(code) ? code : Number(code === event));
}

/** Returns the codes of a censored record and of an event. */
function findClearCodes(column: FeatureColumn): readonly [censored: number, event: number] {
	if (column.kind === "yes-no" || (column.kind === "number" && column.bounds.join() === "0,1")) return [0, 1];
	if (column.kind === "category" && column.values.length === 2) {
		const lookUp = categoryLookup(column);
		for (const [censored, event] of CLEAR_PAIRS.map((pair) => pair.map(lookUp)))
			if (censored !== undefined && event !== undefined) return [censored, event];
	}
	throw invalidDerivation(
		"event",
		`${column.name} has ${describeValues(column)}, so it is not clear which records had the event. Write ${column.name}=VALUE with the value that marks the event. All other values then count as censored.`,
	);
}

const MAX_NAMED_VALUES = 8;

function describeValues(column: FeatureColumn): string {
	if (column.kind === "number") return `numbers from ${column.bounds[0]} to ${column.bounds[1]}`;
	if (column.kind !== "category") return "the values yes and no";
	if (column.values.length === 0) return "no listed value";
	const more = column.values.length > MAX_NAMED_VALUES ? " and others" : "";
	return `the values ${column.values.slice(0, MAX_NAMED_VALUES).join(", ")}${more}`;
}

/**
 * Returns the label of a job with `time` and `event`, or undefined if it has no time.
 * @param findColumn returns the column with a name, if there is one
 * @throws AlthingError `data.bad_derivation`
 */
export function buildSurvivalLabel(
	keys: DerivationKeys,
	findColumn: (name: string) => FeatureColumn | undefined,
): SurvivalLabel | undefined {
	if (keys.time === undefined) {
		if (keys.horizons === undefined) return undefined;
		throw invalidDerivation("horizons", "only a survival model has horizons. Add data.time and data.event.");
	}
	if (keys.event === undefined)
		throw invalidDerivation("event", "a survival model needs both a time and an event column.");
	if (keys.label !== undefined)
		throw invalidDerivation("label", "a survival model predicts its time and event. Remove the label.");

	const time = findColumn(keys.time);
	if (time === undefined) throw invalidDerivation("time", `there is no column ${JSON.stringify(keys.time)}.`);
	if (time.kind !== "number" || !(time.bounds[1] > 0))
		throw invalidDerivation(
			"time",
			`${time.name} must be a number with an upper bound above 0, such as the days of follow-up. If the data has dates, derive the days between them.`,
		);
	const { name, value } = splitEventKey(keys.event, (text) => findColumn(text) !== undefined);
	const event = findColumn(name);
	if (event === undefined)
		throw invalidDerivation(
			"event",
			`there is no column ${JSON.stringify(name)}. Name a column, or write COLUMN=VALUE. For any other condition, derive a column and name it.`,
		);
	if (event === time) throw invalidDerivation("event", "the time and the event must be different columns.");
	buildEventReader(event, value);

	const { horizons } = keys;
	const maxTime = time.bounds[1];
	if (horizons?.some((horizon) => horizon > maxTime))
		throw invalidDerivation(
			"horizons",
			`follow-up is censored at ${maxTime}, the upper bound of ${time.name}. Choose horizons up to that time, in the unit of that column.`,
		);
	return {
		kind: "survival",
		column: time.name,
		event: value === undefined ? event.name : `${event.name}=${value}`,
		bounds: [0, maxTime],
		...(horizons && { horizons }),
	};
}
