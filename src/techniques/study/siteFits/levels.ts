/** Which levels a site has, and which a fit has taken as references. */
import type { ExactSum, RowWeights, Steps } from "../contract/analysis.ts";
import type { StudyTable } from "../contract/table.ts";
import type { Design } from "../formula/types.ts";
import { factorPartitions, unitsByPart } from "../regression/smallCounts.ts";

/** Returns the units by factor and level. No guard precedes this sum, so it must stay at the site. */
export function* countLevels(design: Design, weights?: RowWeights): Steps<ExactSum, number[][]> {
	const partitions = factorPartitions(design).slice(0, design.factors.length);
	if (partitions.length === 0) return [];

	const length = partitions.reduce((sum, { parts }) => sum + parts, 0);
	const local = (table: StudyTable) =>
		Float64Array.from(partitions.flatMap((one) => [...unitsByPart(design.frame(table, weights), one)]));
	const units = [...(yield { name: "own levels", length, span: "counts", local })];
	return partitions.map(({ parts }) => units.splice(0, parts));
}

/**
 * Returns a factor's reference level, or undefined if each of its levels has a coefficient.
 * @param references those of the design without some of its levels
 */
export function referenceAmong(
	references: Design["references"],
	{ factors, terms }: Design,
	factor: number,
): string | undefined {
	const uses = terms.flatMap(({ levels }) => levels);
	const usesOf = (f: number, level: number) =>
		uses.filter((one) => one.factor === f && one.level === level).length;
	const withReference = [...factors.keys()].filter((f) => usesOf(f, 0) < usesOf(f, 1));
	return references[withReference.indexOf(factor)]?.level;
}
