import { describe, expect, it } from "vitest";
import { createFinding, describeFinding } from "#src/techniques/study/findings/shared.ts";
import type { StudyRefusal } from "#src/techniques/study/findings/table.ts";
import type { FilledColumn } from "../harness.ts";
import { fitOn, model } from "../mixed/hospitals.ts";
import { number } from "./cases.ts";
import { fitted, refusalOf } from "./fitting.ts";

const column = (at: (row: number) => number) => Array.from({ length: 300 }, (_, row) => at(row));
const noise = column((row) => Math.sin((row + 1) ** 2));

describe("a refusal's advice", () => {
	const grades = (rare: number): FilledColumn => ({
		name: "grade",
		kind: "category",
		levels: [..."abcdefghi"],
		values: column((row) => (row < rare ? 2 + row : row % 2)),
	});
	const refuse = (rare: number) =>
		refusalOf(() =>
			fitted({ family: "gaussian", formula: "y ~ grade" }, [number("y", noise), grades(rare)]),
		) as StudyRefusal;
	const refusal = (rare: number) => refuse(rare).message;

	it("names up to five rare levels", () => {
		expect(refusal(1)).toMatch(/^The level "c" of "grade" has fewer than 10 .* Exclude it with `where`/);
		expect(refusal(5)).toMatch(/^The levels "c", "d", "e", "f" and "g" of "grade" each have/);
		expect(refusal(6)).toMatch(/"g" and others of "grade"/);
	});

	it.each([
		["grade", { ...grades(1) }, "I(grade == 'a')"],
		[
			"`age group`",
			{ ...grades(1), name: "age group", levels: ["it's", "b", "c"] },
			"I(`age group` == 'it\\'s')",
		],
		[
			"factor(grade)",
			{ name: "grade", kind: "number", bounds: [0, 2], values: grades(1).values },
			"I(grade == 0)",
		],
	])("gives a comparison that can replace %s", (term, factor, comparison) => {
		const columns = [number("y", noise), factor as FilledColumn];
		const fitTo = (right: string) => fitted({ family: "gaussian", formula: `y ~ ${right}` }, columns);
		expect(refusalOf(() => fitTo(term))!.message).toContain(`as in ${comparison}.`);
		expect(fitTo(comparison).coefficients).toHaveLength(2);
	});

	it("gives no comparison if only one level is common", () => {
		const columns = [number("y", noise), { ...grades(0), values: column((row) => Number(row < 3)) }];
		const { message } = refusalOf(() => fitted({ family: "gaussian", formula: "y ~ grade" }, columns))!;
		expect(message).toContain("Remove the term");
		expect(message).not.toContain("I(");
	});

	it("says what to do if the guards refuse the pooled fit too", () => {
		const advice = createFinding("study.advice/stratified_fit", { analysis: "{ kind: glm }" });
		expect(describeFinding(advice)).toMatch(/may still refuse it.* merge or exclude .*: \{ kind: glm \}$/);
	});

	it("does not propose leaving out the outcome", () => {
		const columns = [
			number("x", noise),
			number(
				"died",
				column((row) => Number(row >= 9)),
			),
		];
		const { message } = refusalOf(() => fitted({ family: "binomial", formula: "died ~ x" }, columns))!;
		expect(message).toMatch(/^The outcome "died" .* use a cox analysis/);
	});

	it.each([
		["few", 4, "study.disclosive"],
		["no", 0, "study.separation"],
	])("offers strata(site()) for a site with %s events", (_, events, code) => {
		const died = column((row) => Number(row < 200 ? row % 3 === 0 : row < 200 + events));
		const columns = [number("x", noise), number("died", died)];
		const split = { siteOf: (row: number) => Math.floor(row / 100) };
		const error = refusalOf(() =>
			fitted({ family: "binomial", formula: "died ~ x + site()" }, columns, split),
		);
		expect(error).toMatchObject({ code });

		const node = column(split.siteOf);
		expect(() => fitOn({ x: noise, died, node, h: node }, model("died ~ x + site()"))).toThrow(
			"is: died ~ x + strata(site())",
		);
	});
});

it.each([
	["mostly zero", column((row) => (row < 10 ? 2 ** row : 0))],
	["so skewed that 3 values exceed its mean", column((row) => (row < 3 ? 1000 * (row + 1) : 1 + (row % 7)))],
])("the guards allow a number that is %s", (_, values) => {
	const fit = fitted({ family: "gaussian", formula: "y ~ z" }, [number("y", noise), number("z", values)]);
	expect(fit.records).toBe(300);
});
