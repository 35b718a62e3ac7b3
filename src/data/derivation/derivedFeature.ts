/** The schema entry of a derived column. */
import type { ValueType } from "../expressions/expression.ts";
import type { DerivedColumn } from "../features/derivationKeys.ts";
import { dayOf, type FeatureColumn } from "../features/featureColumns.ts";
import { missingIndicator } from "../features/featureEncoder.ts";
import type { DatasetSchema } from "../schema.ts";
import { invalidDerivation } from "./compile.ts";

const DAY_MS = 86_400_000;

/**
 * Describes a derived column as a feature. It always accepts null, because a failure on one row would reveal
 * that row.
 * @param type the type of its expression
 * @throws AlthingError `data.bad_derivation` if `bounds` or `missing` does not fit the type
 */
export function derivedFeature({ name, bounds, missing }: DerivedColumn, type: ValueType): FeatureColumn {
	const refuse = (problem: string) => invalidDerivation(`derive.${name}`, problem);
	if (type.kind === "category") {
		if ((bounds ?? missing) !== undefined)
			throw refuse(
				"the expression gives a category, which takes neither `bounds` nor `missing`. Remove them.",
			);
		if (type.values.length === 0) throw refuse("the expression gives a category without any listed value.");
		return { name, kind: "category", values: [...type.values], ...(type.hashed && { hashed: true }) };
	}
	if (type.kind === "yes-no") {
		if (bounds !== undefined)
			throw refuse("the expression is a condition, which takes no `bounds`. Remove them.");
		const fill = typeof missing === "boolean" ? (missing ? "yes" : "no") : (missing ?? "no");
		if (fill === "yes" || fill === "no") return { name, kind: "yes-no", missing: fill };
		throw refuse("the expression is a condition, so `missing` must be yes or no.");
	}
	const [least, largest] = bounds ?? [];
	const refuseUnbounded = (min: string, max: string) =>
		refuse(
			`the expression gives a ${type.kind}, which needs public bounds, such as \`bounds: [${min}, ${max}]\` in a file, or \`--derive ${name}:${min}..${max}=EXPRESSION\` on the command line.`,
		);
	if (type.kind === "number") {
		if (typeof least !== "number" || typeof largest !== "number") throw refuseUnbounded("0", "100");
		const fill = missing ?? (least + largest) / 2;
		if (typeof fill !== "number" || fill < least || fill > largest)
			throw refuse("`missing` must be a number within the bounds.");
		return { name, kind: "number", bounds: [least, largest], missing: fill };
	}
	if (typeof least !== "string" || typeof largest !== "string")
		throw refuseUnbounded("1920-01-01", "2030-12-31");
	const fill = missing ?? middleDate(least, largest);
	if (typeof fill !== "string" || fill < least || fill > largest)
		throw refuse("`missing` must be a date within the bounds.");
	return { name, kind: "date", bounds: [least, largest], missing: fill };
}

/**
 * Names the missing indicators that derived columns may have among a model's inputs. Even a sum is null if it
 * overflows, so the user cannot leave them out, and one that is never set is no reason for a warning.
 */
export function derivedIndicators({ derivation }: DatasetSchema): ReadonlySet<string> {
	return new Set(derivation?.columns.map(({ name }) => missingIndicator(name)));
}

function middleDate(first: string, last: string): string {
	return new Date(Math.floor((dayOf(first) + dayOf(last)) / 2) * DAY_MS).toISOString().slice(0, 10);
}
