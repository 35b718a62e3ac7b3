/** Finds the numeric columns that lie far outside a model's range, as those in another unit do, and the codes in them. */
import { AlthingError } from "#crypto/error.ts";
import type { Bounds, FeatureColumn } from "../features/featureColumns.ts";
import { shortList } from "../shortList.ts";
import { CodeSearch, codeNotice, isNines } from "./likelyCodes.ts";

/** A value is far out if it exceeds a range by this share of its width, or is below half of a positive lower end. */
const MARGIN = 0.25;
/**
 * The share of a column's values that must be far out. The bulk has tails, so the median must have left it. New records
 * may well have longer follow-up than the bounds, but hardly all of them.
 */
const SHARES = { bounds: 0.1, bulk: 0.5, time: 0.9 };
/** Fewer may be extreme patients, unless they are all of several values. */
const MIN_FAR_VALUES = 5;
/** A single number such as 999 is taken for a code if it is this many times the upper end of the bulk. */
const CODE_RATIO = 5;

const CONVERT = {
	file: "Convert other units in the file or with --mapping, and declare codes such as 999 with --missing-values.",
	call: "Convert other units, and pass null for a missing value.",
};
/** The fact `remedy` of an error that the user may overrule. Its message ends with it. */
export const PASS_ACCEPT = "pass --accept";

/** A sign that a file is misread. Unless it is certain enough to stop the command, it is only a warning. */
export interface Doubt {
	readonly message: string;
	readonly stops: boolean;
}

export class FarValues {
	readonly #checks;
	readonly #codeChecks;

	/** @param outcomes only compared with their bounds */
	constructor(inputs: readonly FeatureColumn[], outcomes: readonly FeatureColumn[] = [], isSurvival = false) {
		this.#codeChecks = inputs.flatMap((column) => (column.kind === "number" ? buildCodeCheck(column) : []));
		this.#checks = [...inputs, ...outcomes].flatMap((column, at) => {
			if (column.kind !== "number") return [];
			const { name, bounds } = column;
			if (at >= inputs.length) return buildCheck(name, bounds, isSurvival ? SHARES.time : SHARES.bounds);
			const [ofBounds, bulk] = [buildCheck(name, bounds, SHARES.bounds), findBulk(bounds, column.missing)];
			// A fraction has no bucket, so a network would score it like a missing code. One is enough for a wrong answer.
			const ofFractions = {
				...ofBounds,
				range: `whole numbers from ${ofBounds.range}`,
				share: 0,
				isWhole: true,
			};
			const checks = column.codes === true ? [ofBounds, ofFractions] : [ofBounds];
			if (bulk === undefined) return checks;
			const ofBulk = buildCheck(name, bulk, SHARES.bulk);
			return [...checks, { ...ofBulk, low: -Infinity }, { ...ofBulk, high: Infinity }];
		});
	}

	/** @param values the codes of the columns by name */
	add(values: ReadonlyMap<string, Float64Array>, rows: Uint32Array): void {
		for (const { name, low, high, search, outside } of this.#codeChecks) {
			const codes = values.get(name)!;
			for (const row of rows) {
				const code = codes[row]!;
				if (Number.isFinite(code)) search.add(code);
				if ((code < low || code > high) && isNines(code)) outside.add(code);
			}
		}
		for (const check of this.#checks) {
			const codes = values.get(check.name)!;
			for (const row of rows) {
				const code = codes[row]!;
				if (!Number.isFinite(code)) continue;
				check.all++;
				// Zero is a value of most wide columns, whose bulk does not show it.
				const isFar = code > check.high || (code < check.low && (code !== 0 || check.high < Infinity));
				if (check.isWhole ? !Number.isInteger(code) : isFar) check.far++;
			}
		}
	}

	/** @param seeksRepeats whether a code within the range counts if several rows have it. A file's survey finds those */
	listDoubts(source: keyof typeof CONVERT = "file", seeksRepeats = false): Doubt[] {
		const ofCodes = this.#codeChecks.flatMap(({ name, low, high, search, outside }) => {
			// An age of 99 beside one of 94 is part of the column's tail.
			const isInTail = (code: number) =>
				code > high
					? search.largest > Math.max(high, code / (1 + MARGIN))
					: search.least < Math.min(low, code / (1 + MARGIN));
			const single = new Set(outside.values().filter((code) => !isInTail(code)));
			const repeated = new Set(search.codes?.split(",").map(Number));
			const codes = [...(seeksRepeats ? single.union(repeated) : single.difference(repeated))].join();
			if (codes === "") return [];
			return { message: codeNotice(name, codes, source === "file" ? undefined : "null"), stops: true };
		});
		return [...this.#listRangeDoubts(CONVERT[source]), ...ofCodes];
	}

	#listRangeDoubts(advice: string): Doubt[] {
		const failed = this.#checks.filter(({ far, all, share }) => far > 0 && far >= share * all);
		const found = [...new Map(failed.map((check) => [check.name, check])).values()];
		if (found.length === 0) return [];

		const counts = found.map(({ name, far, all, range }) => `${far} of ${all} in "${name}" (${range})`);
		const message = `Values are far outside the model's range: ${shortList(counts)}. ${advice}`;
		const stops = failed.some(
			({ far, all, isWhole }) => isWhole || far >= MIN_FAR_VALUES || (far === all && all > 1),
		);
		return [{ message, stops }];
	}
}

/** One code is enough for a wrong answer, because the model would take it for an extreme value. */
function buildCodeCheck({ name, bounds, missing }: Extract<FeatureColumn, { kind: "number" }>) {
	const high = Math.min(bounds[1], CODE_RATIO * (findBulk(bounds, missing)?.[1] ?? Infinity));
	return { name, low: bounds[0], high, search: new CodeSearch(), outside: new Set<number>() };
}

function buildCheck(name: string, range: Bounds, share: number) {
	const [min, max] = range;
	const margin = MARGIN * (max - min);
	const low = min > 0 ? Math.max(min - margin, min / 2) : min - margin;
	return { name, range: `${min} to ${max}`, share, low, high: max + margin, isWhole: false, all: 0, far: 0 };
}

/**
 * Returns where most training values lay, if the bounds were estimated. They are then far wider, by the factors of
 * `numberBounds`, and `missing` is the middle of the octave that held the median.
 */
function findBulk([, max]: Bounds, missing = 0): Bounds | undefined {
	const [from, to] = [missing / 1.5, missing / 0.75];
	if (!Number.isInteger(Math.log2(from)) || !Number.isInteger(Math.log2(max))) return undefined;
	const widening = max / to;
	if (widening > 8) return [from / 4, max / 16];
	return [widening === 4 ? from / 2 : from, Math.max(to, max / 4)];
}

/**
 * Returns the doubts as warnings.
 * @throws AlthingError `data.unlikely_values` if one stops the command, and the user has not accepted it
 */
export function settleDoubts(
	doubts: readonly Doubt[],
	accept: boolean | undefined,
	remedy = PASS_ACCEPT,
): string[] {
	const messages = doubts.map(({ message }) => message);
	if (accept || !doubts.some(({ stops }) => stops)) return messages;
	throw new AlthingError(
		"data.unlikely_values",
		`${messages.join(" ")} If the values are correct, ${remedy}.`,
		{ remedy },
	);
}
