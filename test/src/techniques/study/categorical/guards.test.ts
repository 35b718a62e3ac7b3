import { describe, expect, it } from "vitest";
import { checkAnyJob } from "#src/catalog/specification.ts";
import { isExposedByFit } from "#src/techniques/study/ordinal/exposure.ts";
import type { OrdinalFit } from "#src/techniques/study/ordinal/ordinal.ts";
import { studies } from "#src/techniques/study/technique.ts";
import { publish, type Row } from "../presentation/publishing.ts";
import { finishedStudy } from "../presentation/studies.ts";
import { refusalOf } from "../regression/fitting.ts";
import { jobOf, schemaOf, TABLES, tryOn } from "../trial/trying.ts";

const ORDER = ["mild", "moderate", "severe"];

/** Each level of `y` has 60 rows, unless `severe` says otherwise. `change` gets a row's index within its level. */
function makeRows(change: (y: string, index: number) => Row = () => ({}), severe = 60): Row[] {
	return ORDER.flatMap((y, level) =>
		Array.from({ length: y === "severe" ? severe : 60 }, (_, index) => ({
			y,
			x: ((index * 37) % 61) + 5 * level,
			...change(y, index),
		})),
	);
}

describe.each(["ordinal", "multinomial"])("the %s model", (kind) => {
	const spec = (terms: string) => ({
		kind,
		formula: `y ~ ${terms}`,
		...(kind === "ordinal" && { order: ORDER }),
	});
	const refuse = (rows: Row[], terms = "x") => refusalOf(() => publish(rows, spec(terms)));

	it("needs 10 records in each level", () => {
		expect(refuse(makeRows(undefined, 10))).toBeUndefined();
		expect(refuse(makeRows(undefined, 9))).toMatchObject({
			code: "study.disclosive",
			facts: { variant: "outcome_levels", subject: "y", levels: ["severe"] },
		});
	});

	it("counts persons", () => {
		const withPersons = (severe: number) =>
			makeRows((y, index) => ({ id: y === "severe" ? 100 + (index % severe) : index }));
		expect(refuse(withPersons(10))).toBeUndefined();
		expect(refuse(withPersons(9))?.facts.variant).toBe("outcome_levels");
	});

	it.each<[string, (isRare: boolean, index: number) => string | number]>([
		["a level", (isRare) => (isRare ? "b" : "a")],
		["the reference level", (isRare) => (isRare ? "a" : "b")],
		["a no", (isRare) => Number(!isRare)],
		["one of a number's two values", (isRare) => (isRare ? 3 : 7)],
	])("needs 10 records with %s in each level, if their other values would follow", (_, makeValue) => {
		const rows = (rare: number) =>
			makeRows((y, index) => ({ g: makeValue(index < (y === "severe" ? rare : 30), index) }));
		expect(refuse(rows(10), "x * g")).toBeUndefined();
		expect(refuse(rows(9), "x + g")).toBeUndefined();
		expect(refuse(rows(9), "x * g")).toMatchObject({
			code: "study.disclosive",
			facts: { variant: "outcome_cells", subject: "g", levels: ["severe"] },
		});
	});

	it("needs 10 records with a number's values other than 0 in each level", () => {
		const rows = (rare: number) =>
			makeRows((y, index) => ({ g: index < (y === "severe" ? rare : 30) ? 1 + index : 0 }));
		expect(refuse(rows(10), "x + g")).toBeUndefined();
		expect(refuse(rows(9), "x + g")?.facts).toMatchObject({ subject: "g", levels: ["severe"] });
	});

	it.each([{ weights: "w" }, { errors: "robust" }])("allows no small cell with %o", (keys) => {
		const rows = makeRows((y, index) => ({ g: Number(index < (y === "severe" ? 9 : 30)), w: 1 + index }));
		const refusal = refusalOf(() => publish(rows, { ...spec("x + g"), ...keys }));
		expect(refusal?.facts.variant).toBe("outcome_cells");
	});

	it("guards the cells of interacting factors", () => {
		const rows = makeRows((y, index) => ({
			g: index < (y === "severe" ? 18 : 30) ? "a" : "b",
			h: index % 2 ? "a" : "b",
		}));
		expect(refuse(rows, "g * h + g * x")).toBeUndefined();
		expect(refuse(rows, "g * h * x")?.facts).toMatchObject({ subject: "g:h", levels: ["severe"] });
	});

	it("refuses a rare level of a term before it counts that level's outcomes", () => {
		const rows = makeRows((y, index) => ({ g: y === "mild" && index === 0 ? "b" : "a" }));
		expect(refuse(rows, "g")?.facts.variant).toBe("rare_levels");
	});

	it("applies the rule for levels at each organization under site(), without naming it", () => {
		const rows = (few: number) =>
			makeRows((y, index) => ({ site: Number(index < (y === "mild" ? few : 30)) }));
		expect(refuse(rows(10), "x + site()")).toBeUndefined();
		expect(refuse(rows(9), "x")).toBeUndefined();
		expect(refuse(rows(9), "x + site()")?.facts).toMatchObject({ variant: "site_term", term: "y" });
	});

	it("limits the parameters by the records outside the most common level", () => {
		// Both models have 8 parameters, which need 25 records.
		const terms = ["a", "b", "c", "d", "e", "f"].slice(0, kind === "ordinal" ? 6 : 3);
		const rows = (severe: number) =>
			makeRows(
				(_, index) =>
					Object.fromEntries(terms.map((name, j) => [name, 2 + Math.sin((j + 1) * index * index + j)])),
				severe,
			).slice(48);
		expect(refuse(rows(13), terms.join(" + "))).toBeUndefined();
		expect(refuse(rows(12), terms.join(" + "))?.facts).toMatchObject({
			variant: "outcome_parameters",
			parameters: 8,
		});
	});

	it("names a term that separates the levels, and does not advise a ridge", () => {
		const rows = makeRows((y, index) => ({ g: y === "severe" && index < 20 ? "b" : "a" }));
		const refusal = refuse(rows, "x + g");
		expect(refusal).toMatchObject({ code: "study.separation", facts: { terms: ["gb"] } });
		expect(refusal!.message).not.toContain("ridge");

		const apart = makeRows((y, index) => ({ z: 100 * ORDER.indexOf(y) + index + 1 }));
		expect(refuse(apart, "z")).toMatchObject({ code: "study.separation", facts: { terms: ["z"] } });
	});

	it("names collinear and constant terms", () => {
		expect(refuse(makeRows(), "x + I(2 * x + 1)")).toMatchObject({
			code: "study.collinear",
			facts: { terms: ["x", "I(2 * x + 1)"] },
		});
		expect(refuse(makeRows(), "x + I(0 * x + 3)")?.facts.terms).toEqual(["I(0 * x + 3)"]);
	});

	it("needs three levels with records, and warns of an empty one", () => {
		const where = "y != 'severe'";
		expect(refusalOf(() => publish(makeRows(), { ...spec("x"), where }))?.facts.variant).toBe("few_levels");

		const rows = [...makeRows(), { y: "fatal", x: null }];
		const { result } = publish<OrdinalFit>(rows, {
			...spec("x"),
			...(kind === "ordinal" && { order: [...ORDER, "fatal"] }),
		});
		expect(result).toMatchObject({
			levels: ORDER,
			warnings: [{ code: "study.unused_levels", facts: { levels: ["fatal"] } }],
		});
	});

	it.each([
		["x + offset(x)", "does not support an offset"],
		["0 + x", "requires intercepts"],
		["x + strata(site())", "strata() belongs in a cox analysis"],
		["x + (1 | site)", "Random effects are supported only"],
	])("refuses %s before approval", (terms, message) => {
		expect(refuse(makeRows(), terms)).toMatchObject({
			code: "job.invalid",
			message: expect.stringContaining(message),
		});
	});

	it("states its sums, and has no private form", () => {
		const job = jobOf(schemaOf({ y: ORDER, x: [1, 2, 3] }), { analyses: [spec("x")] });
		expect(JSON.stringify(studies.disclosure(job))).toContain("within each level of the outcome");

		const file = { name: "s", technique: "study", data: { set: "t" }, analyses: [spec("x")] };
		const privacy = { mechanism: "distributed_gaussian", epsilon: 1 };
		expect(() => checkAnyJob({ ...file, privacy })).toThrow("no differentially private form");
	});

	it("passes the local trial with merged levels, unless other sums separate them", {
		tags: ["slow"],
	}, async () => {
		const rows = makeRows((y, index) => ({ grade: y === "severe" && index < 3 ? "fatal" : y }));
		const table = { grade: rows.map(({ grade }) => grade!), x: rows.map(({ x }) => x!) };
		const derive = { y: { expression: "case when grade = 'fatal' then 'severe' else grade end" } };
		const tryBeside = async (other: object) =>
			(await tryOn(table, jobOf(schemaOf(table), { derive, analyses: [spec("x"), other] }))).findings;

		expect(await tryBeside({ kind: "table_one", by: "y", columns: ["x"] })).toEqual([]);
		expect(await tryBeside({ kind: "table_one", by: "y", columns: ["x", "grade"] })).toEqual([]);
		expect(await tryBeside({ kind: "glm", formula: "x ~ 1", where: "grade = 'severe'" })).not.toEqual([]);
	});

	it("is flagged by the local trial if it singles out a few records", { tags: ["slow"] }, async () => {
		const table = TABLES.gbsg2!;
		const fit = {
			...spec(""),
			formula: "tgrade ~ age + horTh",
			...(kind === "ordinal" && { order: ["I", "II", "III"] }),
		};
		const tryBeside = async (other: object) =>
			(await tryOn(table, jobOf(schemaOf(table), { analyses: [fit, other] }))).findings;

		expect(await tryBeside({ kind: "table_one", by: "tgrade", columns: ["age", "horTh"] })).toEqual([]);
		expect(await tryBeside({ ...fit, where: "age > 50" })).toEqual([]);
		expect(await tryBeside({ ...fit, where: "age > 21" })).not.toEqual([]);
		expect(await tryBeside({ ...fit, formula: "tgrade ~ I(age * (age > 21)) + horTh" })).not.toEqual([]);
	});
});

describe("a small cell of a factor that does not interact", { tags: ["slow"] }, () => {
	/** The group `g` has so many of each level's records. */
	const makeCells = (cells: number[]) =>
		makeRows((y, index) => ({ g: Number(index < cells[ORDER.indexOf(y)]!) }));
	const ordinal = (terms: string) => ({ kind: "ordinal", formula: `y ~ ${terms}`, order: ORDER });

	it("leaves the sums of a multinomial model as they are, if its record trades outcomes with another", () => {
		const rows = makeCells([30, 30, 1]);
		// Two trades, one in each group, whose differences in x cancel.
		const find = (y: string, g: number, x: number) =>
			rows.findIndex((row) => row.y === y && row.g === g && row.x === x);
		const traded = rows.map((row) => ({ ...row }));
		for (const [one, other] of [
			[find("severe", 1, 10), find("mild", 1, 13)],
			[find("severe", 0, 28), find("mild", 0, 25)],
		] as const)
			[traded[one]!.y, traded[other]!.y] = [rows[other]!.y!, rows[one]!.y!];

		const [before, after] = [rows, traded].map((own) =>
			publish(own, { kind: "multinomial", formula: "y ~ x + g" }).totals.flatMap((total) => [...total]),
		);
		expect(after).toEqual(before!.map((total) => expect.closeTo(total, 6)));
	});

	it.each([
		["all but one level", [4, 30, 5], [5, 30, 5]],
		["a level whose weight differs from the others' equal ones", [30, 9, 30], [30, 10, 30]],
	])("refuses an ordinal model if it is in %s", (_, refused, fitted) => {
		const refuse = (cells: number[], terms = "x + g") =>
			refusalOf(() => publish(makeCells(cells), ordinal(terms)));
		expect(refuse(refused)?.facts.variant).toBe("outcome_cells");
		expect(refuse(refused, "g")).toBeUndefined();
		expect(refuse(fitted)).toBeUndefined();
	});

	it("refuses an ordinal model if it is in two neighboring levels", () => {
		const levelRecords = [100, 200, 400, 300];
		expect(isExposedByFit([30, 30, 5, 4], levelRecords, 10)).toBe(true);
		expect(isExposedByFit([30, 30, 5, 5], levelRecords, 10)).toBe(false);
	});

	it("withholds the test of proportional odds, whose sums minus the fit's would be the cell's", () => {
		const fitWith = (severe: number) =>
			publish<OrdinalFit>(makeCells([30, 30, severe]), ordinal("x + g")).result;
		expect(fitWith(10)).toMatchObject({ warnings: [], proportionalOdds: expect.anything() });
		expect(fitWith(9).warnings).toMatchObject([{ code: "study.no_odds_test" }]);
		expect(fitWith(9)).not.toHaveProperty("proportionalOdds");
	});
});

describe("the order of an ordinal outcome", () => {
	const fitOrdinal = (keys: object, rows = makeRows()) =>
		publish<OrdinalFit>(rows, { kind: "ordinal", formula: "y ~ x", ...keys }).result;

	it("is never taken from a category's schema", () => {
		expect(() => fitOrdinal({})).toThrow(/no known order.*\["mild","moderate","severe"\]/);
	});

	it("reverses the slopes if it is reversed", () => {
		const [up, down] = [ORDER, ORDER.toReversed()].map(
			(order) => fitOrdinal({ order }).coefficients[0]!.estimate!,
		);
		expect(up).toBeGreaterThan(0);
		expect(down).toBeCloseTo(-up!, 8);
	});

	it("is ascending for a number, however the job lists its levels", () => {
		const rows = makeRows((y) => ({ y: [0.5, 2, 10][ORDER.indexOf(y)]! }));
		const levels = { y: [10, 0.5, 2] };
		const { result } = publish<OrdinalFit>(rows, { kind: "ordinal", formula: "y ~ x" }, { levels } as object);
		expect(result.levels).toEqual(["0.5", "2", "10"]);
	});

	it("must have every level that has a complete record", () => {
		const rows = [...makeRows(), ...makeRows(() => ({ y: "unknown" })).slice(0, 20)];
		expect(refusalOf(() => fitOrdinal({ order: ORDER }, rows))?.facts).toMatchObject({
			variant: "unordered_levels",
			levels: ["unknown"],
		});
		expect(fitOrdinal({ order: ORDER, where: "y != 'unknown'" }, rows)).toMatchObject({
			levels: ORDER,
			warnings: [],
		});
	});

	it.each([
		[{ order: ["mild", "moderat", "severe"] }, 'Did you mean "moderate"?'],
		[{ order: ["mild", "mild", "severe"] }, "List each level once"],
		[{ order: ORDER, reference: { y: "mild" } }, "has no reference level"],
		[{ formula: "I(x > 30) ~ y" }, "fewer than three levels"],
	])("refuses %o", (keys, message) => {
		expect(() => fitOrdinal(keys)).toThrow(message);
	});
});

it("allows 200 parameters", () => {
	const check = (levels: number) => {
		const schema = schemaOf({ y: [1, levels], x: [2, 9] });
		const analyses = [
			{ kind: "multinomial", formula: "y ~ ns(x, knots = c(3, 4, 5, 6, 7, 8), Boundary.knots = c(2, 9))" },
		];
		return jobOf(schema, { analyses });
	};
	expect(() => check(26)).not.toThrow();
	expect(() => check(27)).toThrow("the model has 208 parameters, and the limit is 200");
});

it("takes the weights of a propensity model, in a whole study of 32 bits", { tags: ["slow"] }, () => {
	const model = { formula: "tgrade ~ horTh", weights: "ipw" };
	const analyses = [
		{ kind: "propensity", name: "ipw", formula: "horTh ~ age + pnodes" },
		{ kind: "ordinal", ...model, order: ["I", "II", "III"] },
		{ kind: "multinomial", ...model },
		{ kind: "multinomial", formula: "tgrade ~ horTh", where: "age > 68" },
	];
	const [, ordinal, multinomial, refused] = finishedStudy(analyses).answer.analyses;
	for (const fit of [ordinal, multinomial]) {
		expect(fit).toMatchObject({ errors: "robust", warnings: [{ code: "study.known_weights" }] });
		expect(fit).not.toHaveProperty("aic");
	}
	expect(refused).toMatchObject({
		refused: { reason: expect.stringContaining('The outcome "tgrade" has fewer than 10') },
	});
});
