/** A stratified analysis: a cohort, and its subgroups by a column that a planted patient lacks. */
import { describe, expect, it } from "vitest";
import { sumOf } from "#src/statistics/sumOf.ts";
import type { AnalysisResult } from "#src/techniques/study/contract/answer.ts";
import { generateCohort, type Planting } from "./patients.ts";
import { runInTurn } from "./showingNode.ts";

const LINEAR = { kind: "glm", family: "gaussian", formula: "pressure ~ age" };
const COX = { kind: "cox", formula: "Surv(days, died) ~ age" };
const ONE = { count: 1, died: 1 } as const;

/** Each returns studies, given the analyses with the cohort's first. */
const ORDERS: Record<string, (analyses: object[]) => object[][]> = {
	"the cohort first": (analyses) => analyses.map((one) => [one]),
	"the cohort last": (analyses) => analyses.toReversed().map((one) => [one]),
	"all in one study": (analyses) => [analyses],
};

/** Returns the cohort's result, and then those of its subgroups. */
async function show(model: object, conditions: readonly string[], order: string, planting: Planting) {
	const analyses = [model, ...conditions.map((where) => ({ ...model, where }))];
	const table = generateCohort(1, planting);
	const stage = table.grade!.map((grade, row) => (table.bmi![row] === null ? null : grade));
	const studies = await runInTurn({ ...table, stage }, ORDERS[order]!(analyses));
	const shown = studies.flatMap((study) => study.shown);
	return order === "the cohort last" ? shown.toReversed() : shown;
}

const isRounded = ({ warnings }: AnalysisResult) => warnings.some(({ code }) => code === "study.rounded_fit");

describe.each(Object.keys(ORDERS))("with %s", (order) => {
	describe.each([
		["two levels", ["obese = 'yes'", "obese = 'no'"]],
		["two ranges", ["bmi < 24", "bmi >= 24"]],
		["three levels", ["stage = 'I'", "stage = 'II'", "stage = 'III'"]],
	])("and %s", (_, conditions) => {
		it.each([LINEAR, COX])("one fit of $formula is rounded", async (model) => {
			expect((await show(model, conditions, order, ONE)).filter(isRounded)).toHaveLength(1);
		});

		it("the counts do not tell how many patients are in no subgroup, or whether they died", async () => {
			const subtract = async (planting: Planting) => {
				const [whole, ...parts] = (await show(COX, conditions, order, planting)) as unknown as Record<
					string,
					number
				>[];
				return ["records", "events"].map((key) => whole![key]! - sumOf(parts.map((part) => part[key]!)));
			};
			const one = await subtract(ONE);
			expect(await subtract({ count: 3, died: 1 })).toEqual(one);
			expect(await subtract({ count: 1, died: 0 })).toEqual(one);
		});
	});

	it("the remedy of the rounded fit gives exact estimates", async () => {
		const analyses = [undefined, "obese = 'yes'", "obese = 'no'"].map((where) => ({
			...LINEAR,
			...(where && { where }),
		}));
		const [table, studies] = [generateCohort(1, ONE), ORDERS[order]!(analyses)];
		const shown = (await runInTurn(table, studies)).flatMap((study) => study.shown);
		const rounded: { where?: string } = studies.flat()[shown.findIndex(isRounded)]!;
		const { message } = shown.find(isRounded)!.warnings.at(-1)!;
		expect(message).toContain(rounded.where ? "leave out at least 10 more" : "the records of the subgroups");

		const where = rounded.where ? `${rounded.where} and age > 36` : "obese is not null";
		const repaired = (await runInTurn(table, [...studies, [{ ...rounded, where }]])).at(-1)!;
		expect(isRounded(repaired.shown[0]!)).toBe(false);
	});

	it("subgroups that cover the cohort stay exact", async () => {
		const shown = await show(COX, ["arm = 'drug'", "arm = 'control'"], order, ONE);
		expect(shown.filter(isRounded)).toEqual([]);
		expect(shown.map((one) => (one as { bounds?: object }).bounds)).toEqual([{}, {}, {}]);
	});
});

it("compares a cohort with subgroups that word its condition differently", async () => {
	const conditions = ["not (age < 40)", "age >= 40 and obese = 'yes'", "age >= 40 and obese = 'no'"];
	const studies = await runInTurn(
		generateCohort(1, ONE),
		conditions.map((where) => [{ ...LINEAR, where }]),
	);
	expect(studies.map(({ shown }) => isRounded(shown[0]!))).toEqual([false, false, true]);
});

it.each([
	["rank < 178", "rank >= 178", false],
	["rank >= 100 and rank < 200", "rank >= 200 and rank < 303", false],
	["rank <= 178", "rank >= 178", true],
	["rank < 178 or rank > 400", "rank >= 178", true],
])("takes %s and %s for near unless they provably share no record", async (one, other, isNear) => {
	const table = generateCohort(1, ONE);
	const studies = [one, other].map((where) => [{ ...LINEAR, where }]);
	const [, later] = await runInTurn({ ...table, rank: [...table.age!.keys()] }, studies);
	expect(isRounded(later!.shown[0]!)).toBe(isNear);
});
