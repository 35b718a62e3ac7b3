import { expect, it } from "vitest";
import { EDGES, gridPlaces } from "#src/techniques/queries/columnGrids.ts";

it.each(["magnitudes", "years"] as const)("finds the cell at and beside each edge of %s", (grid) => {
	const edges = EDGES[grid];
	const near = edges.flatMap((edge) => [
		edge,
		edge * (1 + 2 ** -52),
		edge * (1 - 2 ** -53),
		edge * 1.5,
		edge + 183,
	]);
	const features = [...near, -0, 5e-324, -5e-324, Infinity, -Infinity];
	const searched = features.map((value) => {
		const isPositive = grid === "magnitudes" && value > 0;
		const cell = edges.findLastIndex((edge) => (isPositive ? edge < value : edge <= value));
		return Math.max(isPositive ? edges.indexOf(0) + 1 : 0, Math.min(edges.length - 2, cell));
	});

	const records = { label: { kind: "none" }, dataset: { columns: ["x"], features } };
	const [place] = gridPlaces(records as never, [{ column: "x", grid }]);
	expect(features.map((_, row) => place!(row))).toEqual(searched);
});
