import { expect, it } from "vitest";
import { buildRow, type Comparison, countGoals } from "../../bench/tables/exact/comparison.ts";

function compare(exact: number | undefined, noised: number, changes = {}): Comparison {
	const table = {
		...{ name: "visits", package: "made", label: "ill", folder: "", classes: 2, siteRows: [3000, 1500, 500] },
		...{ isDevelopment: false, hasCenters: false },
		exactReferences: { pooled: { regression: 0.75, xgboost: 0.8 }, smallestSite: { xgboost: 0.79 } },
		...changes,
	};
	return {
		table,
		exact: { ...(exact !== undefined && { score: exact }), seconds: 1, nodes: 3 },
		private: { score: noised, seconds: 1, nodes: 3 },
	};
}

it("counts a goal against the best reference, and a failed command as a miss", () => {
	const survival = { time: "days", exactReferences: { pooled: { cox: 0.7 }, smallestSite: { cox: 0.6 } } };
	const goals = countGoals([
		compare(0.796, 0.7, { isDevelopment: true }),
		compare(0.785, 0.795),
		compare(undefined, 0.7),
		compare(0.699, 0.67, survival),
		compare(0.69, 0.6, { ...survival, siteRows: [4999] }),
	]);
	expect(goals.map((goal) => [goal["All tables"], goal["Unseen tables"]])).toEqual([
		["1 of 3", "0 of 2"],
		["2 of 3", "1 of 2"],
		["1 of 3", "0 of 2"],
		["1 of 3", "1 of 2"],
		["3 of 5", "2 of 4"],
		["1 of 2", "1 of 2"],
		["0 of 1", "0 of 1"],
	]);
});

it("shows a loss to the best pooled model, and a failure", () => {
	expect(buildRow(compare(0.785, 0.7))).toMatchObject({ "Without noise": "0.785", Lead: "−0.015" });
	expect(buildRow(compare(undefined, 0.7))).toMatchObject({ "Without noise": "failed", Lead: "-" });
});
