/**
 * Each column's effect on the scores of boosted splines: its curve or table, plus the trees' partial dependence on it.
 * It is computed from the model and the shares of records that the model holds, so it reads no record.
 */
import type { CategoryName } from "#src/data/features/codeNames.ts";
import { columnsOf } from "#src/data/features/featureColumns.ts";
import type { DescribedRecords } from "#src/learning/formats/describedRecords.ts";
import { sumOf } from "#src/statistics/sumOf.ts";
import { Captions } from "../../trees/explanation/captions.ts";
import { axisOf, centred, type Effect, type Explanation } from "../../trees/explanation/effects.ts";
import { partialDependence } from "../../trees/explanation/partialDependence.ts";
import { binOf, isBranch, type Tree } from "../../trees/model/treeModel.ts";
import { findOutputTask } from "../formats/onnx.ts";
import { addCurve, addTable, type BoostedSplinesModel, readInput } from "../model/model.ts";
import { measureImportances } from "./importances.ts";
import { isIdleTable, type Part, splitIntoParts } from "./parts.ts";

/** Returns the effects in descending order of importance. A column that does not change the scores has none. */
export function explainSplines(
	model: BoostedSplinesModel,
	records: DescribedRecords,
	names: readonly CategoryName[] = [],
): { readonly explanation: Explanation; readonly captions: Captions } {
	const { intercept } = model;
	const outputs = intercept.length;
	const parts = splitIntoParts(model, columnsOf(records.features));
	const trees = restateTrees(model, parts);
	const smooth = parts.map((part) => computeSmoothScores(part, outputs));
	const dependence = partialDependence({ bins: parts, intercept, trees });
	const totals = measureImportances(trees, parts, smooth);

	const centredParts = parts.map((part, place) => {
		const [own, ofTrees] = [smooth[place]!, dependence.curves[place]!];
		const scores = intercept.map((_, k) =>
			part.codes.map((_, cell) => own[cell * outputs + k]! + ofTrees[cell * outputs + k]!),
		);
		return centred([axisOf(place, part, String)], scores);
	});
	const isIdle = ({ tables }: Part) =>
		tables.length > 0 && tables.every((table) => isIdleTable(model, table));
	const effects = centredParts
		.map(({ effect }, place) => addInteractions(effect, totals.get(place)))
		.filter(({ scores }, place) => totals.has(place) || (scores.some(isVarying) && !isIdle(parts[place]!)))
		.sort((a, b) => b.importance - a.importance);
	const baseline = intercept.map(
		(value, k) => value + dependence.mean[k]! + sumOf(centredParts.map(({ mean }) => mean[k]!)),
	);

	const explained = {
		kind: "boosted_splines",
		task: findOutputTask(model),
		isLogarithmic: model.logLink !== undefined,
		intercept,
		bins: parts,
	} as const;
	const features = { scale: records.features.scale, columns: parts.map(({ column }) => column) };
	return {
		explanation: { baseline, effects },
		captions: new Captions(explained, { features, label: records.label }, names),
	};
}

/** Returns what a part's curves and tables add in each of its cells, as [cells, outputs]. */
function computeSmoothScores({ codes, curves, tables }: Part, outputs: number): Float64Array {
	const scores = new Float64Array(codes.length * outputs);
	for (const [cell, code] of codes.entries()) {
		const into = scores.subarray(cell * outputs, (cell + 1) * outputs);
		for (const curve of curves) addCurve(curve, code, into);
		for (const table of tables) addTable(table, code, into);
	}
	return scores;
}

/** Returns the same trees with splits on the cells of parts, instead of on the bins of inputs. */
function restateTrees({ inputs, bins, trees }: BoostedSplinesModel, parts: readonly Part[]): Tree[] {
	const byInput = new Map<number, { place: number; binOfCell: number[] }>();
	for (const [place, part] of parts.entries())
		for (const input of part.inputs) {
			const binOfCell = part.codes.map((code) => binOf(bins[input]!, readInput(inputs[input]!, code)));
			byInput.set(input, { place, binOfCell });
		}

	const restate = (tree: Tree): Tree => {
		if (!isBranch(tree)) return tree;
		const { place, binOfCell } = byInput.get(tree.column)!;
		const goesLeft = Uint8Array.from(binOfCell, (bin) => tree.goesLeft[bin]!);
		return { column: place, goesLeft, left: restate(tree.left), right: restate(tree.right) };
	};
	return trees.map(restate);
}

/** Interactions cannot lower an importance (Jensen's inequality), so a lower estimate is only sampling error. */
function addInteractions(effect: Effect, totals: readonly number[] | undefined): Effect {
	const importances = effect.importances.map((main, k) => Math.max(main, totals?.[k] ?? 0));
	const importance = sumOf(importances) / importances.length;
	return { ...effect, importances, importance, mainImportance: effect.importance };
}

function isVarying(scores: readonly number[]): boolean {
	return scores.some((score) => score !== scores[0]);
}
