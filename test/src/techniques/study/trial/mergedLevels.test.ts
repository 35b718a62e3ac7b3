import { describe, expect, it } from "vitest";
import { jobOf, type Study, schemaOf, type Table, tryOn } from "./trying.ts";

/** `b` and `rare` have a few records here. No record has `elsewhere`. */
function siteWith(rare: number): Table {
	const route = Object.entries({ a: 250, b: 4, c: 60, rare }).flatMap(([level, size]) =>
		Array(size).fill(level),
	);
	return {
		route,
		y: route.map((_, row) => Math.sin((row + 1) ** 2)),
		oral: route.map((level) => Number(level === "c")),
		dose: route.map((level, row) => (level === "c" ? 9 : 2) + Math.cos(row)),
		code: route.map((_, row) => `k${row % 41}`),
	};
}

const whole = siteWith(5);
const schema = schemaOf({ ...whole, route: [...whole.route!, "elsewhere"] });
const join = (level: string) => ({ expression: `case when route = 'rare' then '${level}' else route end` });
const model = (terms: string, keys: object = {}) => ({ kind: "glm", formula: `y ~ ${terms}`, ...keys });
const merged = (level: string): Study => ({ derive: { joined: join(level) }, analyses: [model("joined")] });

async function findingsOf(study: Study, earlier: readonly Study[] = [], table = whole) {
	const others = earlier.map((one) => ({ title: "job first", study: jobOf(schema, one), isAccepted: true }));
	return (await tryOn(table, jobOf(schema, study), others)).findings;
}

describe("a union of registered levels", { tags: "slow" }, () => {
	it.each([0, 1, 5])("passes as those levels do, with %i rare records", async (rare) => {
		const analyses = [
			model("joined"),
			{ kind: "table_one", by: "joined", columns: ["y"] },
			{ kind: "table_one", columns: ["joined"] },
		];
		const refused = { analyses: [model("route")] };
		for (const level of ["b", "c"])
			expect(await findingsOf({ ...merged(level), analyses }, [refused], siteWith(rare))).toEqual([]);
	});

	const tableOf = (...columns: string[]) => ({ kind: "table_one", columns });
	it.each([
		["one table", [tableOf("route", "joined")]],
		["two tables", [tableOf("joined"), tableOf("route")]],
		["a table's groups", [{ ...tableOf("route"), by: "joined" }]],
		["a model", [model("route"), model("joined"), tableOf("route")]],
	])("passes beside %s of its study, which hides both levels if one is rare", async (_, analyses) => {
		const study = { ...merged("c"), analyses };
		expect(await findingsOf(study)).toEqual([]);
		expect(await findingsOf(merged("c"), [study])).toEqual([]);
		expect((await tryOn(whole, { ...jobOf(schema, study), revision: 4 })).findings).not.toEqual([]);
	});

	it("is flagged if a hidden count follows from two merges", async () => {
		const analyses = [tableOf("joined", "fct_collapse(route, a = 'rare')")];
		const copy = expect.stringContaining("differ for only 5 of your records");
		expect(await findingsOf({ ...merged("c"), analyses })).toContainEqual(copy);
	});

	it("is flagged beside an earlier table of the column", async () => {
		const findings = await findingsOf(merged("c"), [{ analyses: [tableOf("route")] }]);
		expect(findings).toEqual([expect.stringContaining("differ for only 5 of your records")]);
	});

	it("passes beside a coarser union, and a subgroup that keeps it whole", async () => {
		const analyses = [model("joined"), model('I(route == "a")'), model("1", { where: "route = 'a'" })];
		expect(await findingsOf({ ...merged("c"), analyses })).toEqual([]);
	});

	it.each([
		["another merge", merged("a")],
		["a subgroup", { analyses: [model("1", { where: "route = 'elsewhere'" })] }],
		["a comparison", { analyses: [model('I(route == "elsewhere")')] }],
		["a product", { analyses: [model('I(y * (route == "elsewhere"))')] }],
	])("is flagged before or after %s that separates a small member", async (_, other) => {
		const split = expect.stringMatching(/Levels of `route` may be merged .* only 5 of your records/);
		expect(await findingsOf(other, [merged("elsewhere")])).toContainEqual(split);
		expect(await findingsOf(merged("elsewhere"), [other])).toContainEqual(split);
	});

	it("is flagged if three unions leave one record, although no two of them do", async () => {
		const terms = 'I(route %in% c("b", "c", "rare")) + I(route == "b") + I(route == "c")';
		const route = siteWith(1).route!.map((level, row) => (row < 60 ? "b" : level));
		const findings = await findingsOf({ analyses: [model(terms)] }, [], { ...siteWith(1), route });
		expect(findings).toEqual([expect.stringContaining("leverage")]);
	});

	it("passes if one record is alone in it, because the guards count the union", async () => {
		const route = siteWith(1).route!.map((level) => (level === "b" ? "a" : level));
		expect(await findingsOf(merged("b"), [], { ...siteWith(1), route })).toEqual([]);
	});

	it("is flagged if it nearly copies another column", async () => {
		const findings = await findingsOf({ ...merged("c"), analyses: [model("joined + oral")] });
		expect(findings).toEqual([expect.stringContaining("differ for only 5 of your records")]);
	});

	it.each([
		["the reference level of a cut()", "joined + cut(-dose, c(-11, -5, -2, 0))"],
		["another column, and is the reference level", 'relevel(joined, "c") + oral'],
	])("is flagged if it nearly copies %s", async (_, terms) => {
		const findings = await findingsOf({ ...merged("c"), analyses: [model(terms)] });
		expect(findings).toEqual([expect.stringContaining("differ for only 5 of your records")]);
	});

	it.each([
		["a second column", "case when route = 'rare' and y > -2 then 'x' else 'z' end"],
		["a column with too many levels to form groups", "case when code = 'k40' then 'x' else 'z' end"],
	])("is an expression if it reads %s", async (_, expression) => {
		const table = { ...whole, code: whole.code!.map((code, row) => (row > 99 ? "k0" : code)) };
		const study = { derive: { picked: { expression } }, analyses: [model("picked")] };
		expect(await findingsOf(study, [], table)).toEqual([expect.stringContaining("the same for all but")]);
	});
});

describe("a level that the pooled counts may merge", { tags: "slow" }, () => {
	const merging = (terms: string) => model(terms, { smallLevels: "merge" });
	const split = [expect.stringMatching(/Levels of `route` may be merged .*oral.* only 5 of your records/)];

	it.each([
		["a term", [merging("route + oral")]],
		["a subgroup", [merging("route"), model("1", { where: "oral" })]],
		["a table's groups", [merging("route"), { kind: "table_one", by: "oral", columns: ["y"] }]],
	])("is flagged if %s covers just its neighbor, through another column", async (_, analyses) => {
		expect(await findingsOf({ analyses })).toEqual(split);
	});

	it.each([
		["a term", [merging("route + I(dose > 5)")]],
		["a reference level", [merging("route"), model("cut(-dose, c(-11, -5, -2, 0))")]],
		["a subgroup", [merging("route"), model("1", { where: "dose > 5" })]],
		["the rest of a subgroup", [merging("route"), model("1", { where: "dose < 5" })]],
		[
			"a table's groups",
			[merging("route"), { kind: "table_one", by: "cut(dose, c(0, 5, 11))", columns: ["y"] }],
		],
	])("is flagged if %s covers just its neighbor, through a range of a number", async (_, analyses) => {
		const found = expect.stringMatching(/Levels of `route` may be merged .* only 5 of your records/);
		expect(await findingsOf({ analyses })).toContainEqual(found);
	});

	it.each([
		["a term", [merging("route"), model("ward")]],
		["ranges of a number", [merging("route"), model("cut(dose, c(0, 5, 9, 11))")]],
		[
			"subgroups",
			[merging("route"), ...["dose > 9", "dose > 5 and dose <= 9"].map((where) => model("1", { where }))],
		],
		["a term beside a stated merge", [model("fct_collapse(route, c = c('c', 'rare'))"), model("ward")]],
	])("is flagged if several groups of %s cover just its neighbor together", async (_, analyses) => {
		const ward = whole.route!.map((level, row) => `${level === "c" ? "upper" : "lower"} ${row % 2}`);
		const table = { ...whole, ward };
		const { findings } = await tryOn(table, jobOf(schemaOf(table), { analyses }));
		expect(findings).toEqual([
			expect.stringMatching(/Levels of `route` may be merged .* only 5 of your records/),
		]);
	});

	it("passes beside ranges that do not cover its neighbor", async () => {
		const analyses = [merging("route + I(dose > 2)"), model("1", { where: "dose > 9" })];
		expect(await findingsOf({ analyses })).toEqual([]);
	});

	it("is flagged if an earlier job covers its neighbor, or a later one", async () => {
		const [one, other] = [{ analyses: [merging("route")] }, { analyses: [model("oral")] }];
		expect(await findingsOf(one, [other])).toEqual(split);
		expect(await findingsOf(other, [one])).toEqual(split);
	});

	it("is not separated by a column that keeps it with its neighbor, which nearly copies that level", async () => {
		const oral = whole.route!.map((level) => Number(level === "c" || level === "rare"));
		expect(await findingsOf({ analyses: [merging("route + oral")] }, [], { ...whole, oral })).toEqual([
			expect.stringMatching(/`routec` .* `oral` .* differ for only 5/),
			expect.stringMatching(/`oral` .* `routea` .* opposite for all but 4/),
		]);
	});

	it.each([
		["is unrelated", whole.route!.map((_, row) => row % 2)],
		["has one value here", whole.route!.map(() => 0)],
	])("passes beside a column that %s", async (_, oral) => {
		expect(await findingsOf({ analyses: [merging("route + oral")] }, [], { ...whole, oral })).toEqual([]);
	});
});

describe("a few records that the submitter has not chosen", { tags: "slow" }, () => {
	const table = {
		y: whole.y!,
		events: whole.y!.map((_, row) => (row < 6 ? 20 + (row % 2) : 0)),
		grade: whole.y!.map((_, row) => (row < 4 ? 5 : 2 + (row % 3))),
	};
	const tryAlone = async (analysis: object) =>
		(await tryOn(table, jobOf(schemaOf(table), { analyses: [analysis] }))).findings;

	it("pass as the rows in which a column is not 0, but not as some of those", async () => {
		expect(await tryAlone(model("I(events > 0)"))).toEqual([]);
		expect(await tryAlone(model("I(events > 20)"))).toEqual([expect.stringContaining("all but 3")]);
	});

	it("pass as a level of a number in a table", async () => {
		expect(await tryAlone({ kind: "table_one", columns: ["factor(grade)"] })).toEqual([]);
	});
});

describe("a product of a factor and an expression", { tags: "slow" }, () => {
	const table = { ...whole, z: whole.route!.map((_, row) => row) };
	const spike = "I(1 / (1 + 1000 * (z - 7)^2))";

	it.each(["factor(oral)", 'relevel(oral, "1")', 'relevel(factor(oral), ref = "1")'])(
		"is checked as an expression, if the factor is %s",
		async (factor) => {
			const study = jobOf(schemaOf(table), { analyses: [model(`${factor}:${spike}`)] });
			expect((await tryOn(table, study)).findings).toContainEqual(expect.stringContaining("leverage"));
		},
	);
});
