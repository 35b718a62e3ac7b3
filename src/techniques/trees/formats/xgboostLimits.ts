/** XGBoost only adds up trees. It cannot clamp their sum, or read a number as missing. */
import { columnsOf } from "#src/data/features/featureColumns.ts";
import type { DescribedRecords } from "#src/learning/formats/describedRecords.ts";
import { predict, type TreeModel } from "../model/treeModel.ts";
import { ensembleOf } from "./ensemble.ts";

const SEARCH_PASSES = 2;

/** Returns why an XGBoost file would predict otherwise than the node for some record, if it would. */
export function findXgboostDisagreement(model: TreeModel, records: DescribedRecords): string | undefined {
	const columns = columnsOf(records.features);
	for (const { split } of ensembleOf(model).flat()) {
		if (split?.test.kind !== "below") continue;
		const { threshold, missingGoesLeft } = split.test;
		const column = columns[split.column]!;
		const codes = column.kind === "number" ? (column.missingValues ?? []).map(Number) : [];
		const misread = codes.find((code) => Number.isFinite(code) && code < threshold !== missingGoesLeft);
		if (misread !== undefined)
			return `read the missing-value code ${misread} of "${column.name}" as a number`;
	}

	if (records.clampedTo === undefined) return undefined;
	const [least, largest] = records.clampedTo;
	const isBeyond = findExtreme(model, -1) < least || findExtreme(model, 1) > largest;
	return isBeyond ? `predict beyond the label's bounds, ${least} to ${largest}` : undefined;
}

/** Searches for the record with the highest or lowest prediction, by changing one column at a time. */
function findExtreme(model: TreeModel, sign: 1 | -1): number {
	let record = model.bins.map(() => Number.NaN);
	let extreme = sign * predict(model, record)[0]!;
	for (let pass = 0; pass < SEARCH_PASSES; pass++)
		for (const [column, { kind, edges, shares }] of model.bins.entries()) {
			const codes = kind === "category" ? [...shares.keys()] : [-Infinity, ...edges, Number.NaN];
			const tried = codes.map((code) => record.with(column, code));
			for (const [at, value] of predict(model, tried.flat()).entries())
				if (sign * value > extreme) [record, extreme] = [tried[at]!, sign * value];
		}
	return sign * extreme;
}
