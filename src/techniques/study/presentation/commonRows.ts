/** The tidy rows that several kinds of analysis have. */

import type { Curve, Fit, HypothesisTest } from "../contract/answer.ts";
import type { Remark } from "../contract/finding.ts";
import type { TidyRow } from "../contract/presentation.ts";
import { describeFinding } from "../findings/shared.ts";

export const COUNTS = ["records", "dropped", "persons", "events", "contributors"];
const MEASURES = ["concordance", "logLikelihood", "deviance", "nullDeviance", "dispersion", "aic"];

/** Returns a row for each of these numeric fields that the object has. */
export function fieldRows(object: object, keys: readonly string[], place: Partial<TidyRow> = {}): TidyRow[] {
	const fields = object as Record<string, number | null | undefined>;
	return keys.flatMap((key) =>
		fields[key] === undefined ? [] : [{ ...place, quantity: key, estimate: fields[key] }],
	);
}

export function testRows(test: HypothesisTest | undefined, term?: string, quantity = "test"): TidyRow[] {
	if (test === undefined) return [];
	const { name: note, statistic, pValue } = test;
	const [degreesOfFreedom, denominatorDegreesOfFreedom] = test.degreesOfFreedom;
	return [{ quantity, term, statistic, degreesOfFreedom, denominatorDegreesOfFreedom, pValue, note }];
}

export function fitRows(fit: Fit & { readonly tests?: readonly HypothesisTest[] }): TidyRow[] {
	const { coefficients, degreesOfFreedom } = fit;
	return [
		...coefficients.map(({ ratio: _, withheld, caution, missingInformation: __, ...values }) => ({
			quantity: "coefficient",
			degreesOfFreedom,
			...values,
			note: describeRemark(withheld ?? caution),
		})),
		...coefficients.flatMap(({ term, ratio, pValue, withheld, caution }) =>
			ratio
				? [
						{
							quantity: `${fit.ratio}Ratio`,
							term,
							...ratio,
							pValue,
							note: describeRemark(withheld ?? caution),
						},
					]
				: [],
		),
		...coefficients.flatMap((one) => fieldRows(one, ["missingInformation"], { term: one.term })),
		...fit.references.map(({ column, level }) => ({ quantity: "reference", term: column, level })),
		...fieldRows(fit, MEASURES),
		...(fit.tests ?? []).flatMap((test) => testRows(test)),
	];
}

export function pointRows({ group, points, atTimes = [] }: Curve, quantity: string): TidyRow[] {
	return [
		...points.map((point) => ({ quantity, group, ...point })),
		...atTimes.map((point) => ({ quantity: `${quantity}At`, group, ...point })),
	];
}

/** Returns the row that names the level which counts as the event, if there is one. */
export function eventRows(level: string | undefined): TidyRow[] {
	return level === undefined ? [] : [{ quantity: "event", level }];
}

function describeRemark(remark: Remark | undefined): string | undefined {
	return remark === undefined ? undefined : describeFinding(remark);
}
