/** A Table 1 must not show a level whose total with a rare level another analysis shows. */
import { describe, expect, it } from "vitest";
import type { TableOne } from "#src/techniques/study/contract/answer.ts";
import { publish, type Row } from "../presentation/publishing.ts";

/** The table always hides `rare` and the next smallest level, `b`, because another table would give their total. */
function makeRows(rare: number): Row[] {
	return Object.entries({ a: 80, b: 30, c: 60, rare })
		.flatMap(([route, size], code) => Array.from({ length: size }, () => ({ route, code })))
		.map((row, at) => ({
			...row,
			arm: at % 2 ? "x" : "y",
			y: Math.sin(at * at),
			dose: 100 * row.code + (at % 7) + 0.5,
		}));
}

function listHidden(analyses: readonly object[], rows = makeRows(7), keys: object = {}): string[] {
	const row = publish<TableOne>(rows, analyses, keys).result.rows[0]!;
	if (row.kind !== "category") return ["all"];
	return row.overall.levels.flatMap(({ level, count }) => (count === null ? level : []));
}

const tableOf = (...columns: string[]) => ({ kind: "table_one", columns });
const model = (terms: string, keys: object = {}) => ({ kind: "glm", formula: `y ~ ${terms}`, ...keys });
const MERGE = { smallLevels: "merge" };
const JOINED = "fct_collapse(route, c = 'rare')";

describe("a table with a rare level", { tags: "slow" }, () => {
	it("hides the smallest other level, if nothing merges the rare one", () => {
		expect(listHidden([tableOf("route"), model("arm", MERGE)])).toEqual(["b", "rare"]);
	});

	it.each([
		["smallLevels in a model", [tableOf("route"), model("route", MERGE)]],
		["smallLevels in a table's groups", [tableOf("route"), { ...tableOf("y"), by: "route", ...MERGE }]],
		["a term", [tableOf("route"), model(JOINED)]],
		["another of its columns", [tableOf("route", JOINED)]],
	])("hides the level that it is merged with by %s", (_, analyses) => {
		expect(listHidden(analyses)).toEqual(["b", "c", "rare"]);
		expect(listHidden(analyses, makeRows(10))).toEqual([]);
	});

	it("hides that level in every group", () => {
		const { rows } = publish<TableOne>(makeRows(7), [
			{ ...tableOf("route"), by: "arm" },
			model("route", MERGE),
		]).result;
		const levels = [{ count: 40 }, { count: null }, { count: null }, { count: null }];
		expect(rows[0]).toMatchObject({ groups: [{ levels }, { levels }] });
	});

	it.each([
		["factor(code)", ["1", "2", "3"]],
		["cut(dose,c(0,100,200,300,400))", ["(100,200]", "(200,300]", "(300,400]"]],
	])("follows smallLevels in %s", (column, hidden) => {
		expect(listHidden([tableOf(column), model(column, MERGE)])).toEqual(hidden);
	});

	it("hides all levels in a part, which lacks the analyses that wait", () => {
		const partOf = { job: "0".repeat(32), analyses: [0] };
		expect(listHidden([tableOf("route")], makeRows(7), { partOf })).toEqual(["all"]);
		expect(listHidden([tableOf("route")], makeRows(10), { partOf })).toEqual([]);
	});

	it("hides a rare level together with the one that a model merges it with", () => {
		const analyses = [tableOf("route"), model('I(route %in% c("c", "rare"))')];
		expect(listHidden(analyses)).toEqual(["b", "c", "rare"]);
	});
});
