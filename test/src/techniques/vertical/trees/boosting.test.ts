import { describe, expect, it } from "vitest";
import { datasetSchemaShape } from "#src/data/schema.ts";
import { boost } from "#src/techniques/vertical/trees/boosting.ts";
import { addPartScores, type PartTree } from "#src/techniques/vertical/trees/model.ts";
import { noiseSizes, treeNoise } from "#src/techniques/vertical/trees/noise.ts";
import { seededWordsForTests } from "#test/src/privacy/seededWordsForTests.ts";
import { treesJob } from "./job.ts";

const ROWS = 1200;

/** Trees over one column whose codes, in turn, stand for the classes 0, 1 and 2. */
function learned(column: object, values: readonly number[], model: object = {}) {
	const spec = treesJob({ model });
	const features = { scale: "unit", columns: { x: column } };
	const description = datasetSchemaShape.parse({ name: "one", label: { kind: "none" }, features });
	const labels = new Uint8Array(ROWS).map((_, row) => row % 3);
	return boost({
		spec,
		description,
		codes: { features: Float32Array.from(labels, (label) => values[label]!), rows: ROWS },
		targets: { labels, noiseProbability: 0, intercept: [0, 0, 0] },
		noise: treeNoise(noiseSizes(0.5, spec.model), seededWordsForTests(1)),
	});
}

function counts(tree: PartTree): number[] {
	return "column" in tree ? [...counts(tree.left), ...counts(tree.right)] : [tree.records];
}

describe("an organization's trees", () => {
	it.each([
		["listed and unlisted categories", { kind: "category", values: ["a", "b", "c"] }, [2, -1, 0]],
		[
			"a missing number and its stand-in",
			{ kind: "number", bounds: [0, 32], missing: 4 },
			[4, Number.NaN, 5],
		],
		["small amounts within wide bounds", { kind: "number", bounds: [0, 5000] }, [0, 1, 9]],
		["yes, no and neither", { kind: "yes-no", missing: "no" }, [1, 0, Number.NaN]],
		["dates", { kind: "date", bounds: ["1960-01-01", "2000-01-01"] }, [-900, 3000, 9000]],
	])("tell apart %s", (_, column, values) => {
		const scores = new Float64Array(9);
		addPartScores(learned(column, values), { features: new Float32Array(values), rows: 3 }, scores);
		expect([...scores].map((score) => Number(score > 0.5))).toEqual([1, 0, 0, 0, 1, 0, 0, 0, 1]);
	});

	it("have no leaf with too few records, down to a single one", () => {
		const leaves = (minimumLeafRecords: number) =>
			learned({ kind: "number", bounds: [0, 4] }, [1, 2, 3], { depth: 4, minimumLeafRecords }).trees.flatMap(
				counts,
			);
		expect(Math.min(...leaves(1))).toBeLessThan(200);
		expect(Math.min(...leaves(200))).toBeGreaterThanOrEqual(200);
		expect(leaves(ROWS)).toHaveLength(10);
	});
});
