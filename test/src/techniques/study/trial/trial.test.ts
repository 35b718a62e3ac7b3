/** What the local trial flags, and what it lets pass. */
import { describe, expect, it } from "vitest";
import { ORDINARY_STUDIES } from "./ordinaryStudies.ts";
import { jobOf, type Study, schemaOf, siteOf, TABLES, type Table, tryOn } from "./trying.ts";

const dateOf = (day: number) => new Date(day * 86_400_000).toISOString().slice(0, 10);

/** A third of the Mayo Clinic's patients with primary biliary cholangitis, with made-up dates. */
const { age, time, ...pbc } = siteOf(TABLES.pbc!, (row) => row % 3 === 0) as Record<string, number[]>;
const entries = age!.map((_, row) => 2000 + ((row * 733) % 3000));
const PATIENTS: Table = {
	...pbc,
	age: age!,
	time: time!,
	born: age!.map((years, row) => dateOf(Math.round(entries[row]! - 365.25 * years))),
	entered: entries.map(dateOf),
	left: entries.map((day, row) => dateOf(day + time![row]!)),
	exported: entries.map(() => "1990-01-01"),
};
/** The age of one patient, a woman. */
const AGE = age![5]!;
/** The age of one without a cholesterol value. */
const INCOMPLETE_AGE = age![pbc.chol!.indexOf(null as never)]!;
const IS_TARGET = `age = ${AGE}`;
const TARGET = `(age == ${AGE})`;

const number = (expression: string, bounds = [0, 30]) => ({ expression, bounds });
const table = (columns: string[], keys = {}) => ({ kind: "table_one", columns, ...keys });
const glm = (formula: string, keys = {}) => ({ kind: "glm", formula, ...keys });
const cox = (terms: string, keys = {}) => ({
	kind: "cox",
	formula: `Surv(time, status == 2) ~ ${terms}`,
	...keys,
});
const curveOf = (expression: string, keys = {}): Study => ({
	derive: { day: number(expression, [-40_000, 40_000]) },
	analyses: [{ kind: "kaplan_meier", time: "day", event: "hepato", ...keys }],
});
const PLAIN = glm("bili ~ albumin");

interface Setup {
	readonly earlier?: readonly Study[];
	/** Whether the earlier studies still wait for a decision. */
	readonly areWaiting?: boolean;
	readonly identifying?: object;
	readonly records?: Table;
}

function tried(study: Study, { earlier = [], areWaiting, identifying, records = PATIENTS }: Setup = {}) {
	const schema = schemaOf(records, identifying && { identifying });
	const others = earlier.map((one) => ({
		title: "job old",
		isAccepted: !areWaiting,
		study: jobOf(schema, one),
	}));
	return tryOn(records, jobOf(schema, study), others);
}

const findingsOf = async (...given: Parameters<typeof tried>) => (await tried(...given)).findings.join("\n");

describe("an ordinary study", () => {
	it.each(Object.entries(ORDINARY_STUDIES))("of %s passes at each of three sites", async (name, study) => {
		const job = jobOf(schemaOf(TABLES[name]!), study);
		for (const site of [0, 1, 2]) {
			const records = siteOf(TABLES[name]!, (unit) => unit % 3 === site);
			// One site has run it before.
			const others = site === 0 ? [{ title: "job old", isAccepted: true, study: job }] : [];
			expect((await tryOn(records, job, others)).findings).toEqual([]);
		}
	});

	it("may lose a few records to missing values", async () => {
		const records = { ...PATIENTS, protime: pbc.protime!.with(7, null as never) };
		const [crude, adjusted] = [cox("age"), cox("age + protime")];
		const restricted = cox("age", { where: "protime > 0" });
		const listFindings = async (...analyses: object[]) => (await tried({ analyses }, { records })).findings;
		expect(await listFindings(crude, adjusted)).toEqual([]);
		expect(await listFindings(restricted, adjusted)).toEqual([]);
		expect(await listFindings(crude, adjusted, restricted), "one model on both sets").toHaveLength(1);
	});

	it.each(["left - entered", "left - born", "date_diff('month', entered, left)"])(
		"may list the duration %s",
		async (expression) => expect(await findingsOf(curveOf(expression))).toBe(""),
	);

	it("may keep, fill or impute all of a few gaps", async () => {
		const records = { ...PATIENTS, protime: pbc.protime!.with(7, null as never) };
		const derive = { filled: number("coalesce(protime, 10)") };
		const kept = cox("age", { where: "protime is null or protime > 0" });
		for (const other of [kept, cox("filled"), cox("protime", { impute: true })])
			expect(await findingsOf({ derive, analyses: [cox("protime"), other] }, { records })).toBe("");
	});

	it("may list all levels of a column, even a rare one", async () => {
		const records = { ...PATIENTS, dose: age!.map((_, row) => (row === 7 ? 20 : 0.5 + (row % 2))) };
		const study = { levels: { dose: [0.5, 1.5, 20] }, analyses: [table(["dose"], { by: "hepato" })] };
		expect(await findingsOf(study, { records })).toBe("");
	});

	it("may end follow-up on a fixed day", async () => {
		const study = curveOf("case when hepato then left else date '1995-01-01' end - entered");
		expect(await findingsOf(study)).toBe("");
	});
});

describe("a curve of birth dates", () => {
	it.each([
		"born - date '1900-01-01'",
		"exported - born",
		"born - date '1900-01-01' + 0 * (left - entered)",
		"(year(born) - 1900) * 400 + month(born) * 32 + day(born)",
		"case when hepato then born - date '1900-01-01' else 0 end",
		"case when hepato then 0 else born - date '1900-01-01' end",
		"case when year(born) < 1920 then born - date '1900-01-01' else 0 end",
		`least(greatest(born - date '${PATIENTS.born![5]}' + 1, 0), 2)`,
	])("is flagged without a mark: %s", async (expression) => {
		expect(await findingsOf(curveOf(expression))).toMatch(/list `day` in .* is a calendar date.*`born`/);
	});

	it.each([
		{ kind: "cox", formula: "Surv(day, hepato) ~ bili", baseline: "common", step: 30 },
		{ kind: "cox", formula: "Surv(day, hepato) ~ bili", baseline: "common" },
		{ kind: "cox", formula: "Surv(day, day + time, hepato) ~ bili", baseline: "common" },
		{ kind: "cumulative_incidence", time: "day", event: "status", censored: 0 },
		{ kind: "kaplan_meier", time: "time", event: "hepato", weights: "day" },
	])("is flagged in another form: $kind", async (analysis) => {
		const analyses = [analysis];
		const derive = { day: number("born - date '1900-01-01'", [0, 30_000]) };
		expect(await findingsOf({ derive, analyses })).toContain("is a calendar date");
	});

	it("passes in steps of five years", async () => {
		expect(await findingsOf(curveOf("born - date '1900-01-01'", { step: 1826 }))).toBe("");
	});
});

describe("sums that differ by one patient", () => {
	const nulled = { copy: number(`case when ${IS_TARGET} then null else bili end`) };
	const changed = (value: string, others = "bili") => ({
		copy: number(`case when ${IS_TARGET} then ${value} else ${others} end`),
	});
	const ROWS = /differ by 1 of your records, and not because of missing values/;
	const VALUES = /differ for only 1 of your records/;
	const CONSTANT = /is the same for all but 1 of your records/;
	const LEVERAGE = /single out 1 of your records/;

	const CASES: Record<string, [Study, RegExp]> = {
		"a nulled copy": [{ derive: nulled, analyses: [table(["bili", "copy"])] }, ROWS],
		"a changed copy": [{ derive: changed("0"), analyses: [table(["bili", "copy"])] }, VALUES],
		"a rescaled copy": [
			{ derive: changed("0", "bili / 2 + 1"), analyses: [table(["bili", "copy"])] },
			LEVERAGE,
		],
		"two formulas": [{ analyses: [PLAIN, glm(`bili ~ I(albumin + ${TARGET})`)] }, VALUES],
		"a tiny difference": [{ analyses: [PLAIN, glm(`bili ~ I(albumin + 1e-10 * ${TARGET})`)] }, VALUES],
		"two outcomes": [{ analyses: [PLAIN, glm(`I(bili * (1 - ${TARGET})) ~ albumin`)] }, VALUES],
		"a term that drops a row": [{ analyses: [PLAIN, glm(`bili ~ I(albumin / (1 - ${TARGET}))`)] }, ROWS],
		"a sum of two terms": [
			{ analyses: [glm(`bili ~ I(albumin + age + 1e-6 * ${TARGET})`), glm("bili ~ albumin + age")] },
			LEVERAGE,
		],
		"one indicator": [{ analyses: [glm(`bili ~ I${TARGET}`)] }, CONSTANT],
		"a smooth peak": [{ analyses: [glm(`bili ~ I(1 / (abs(age - ${AGE}) + 1e-4))`)] }, LEVERAGE],
		"two steps": [{ analyses: [glm(`bili ~ I(age > ${AGE}) + I(age >= ${AGE})`)] }, VALUES],
		"a where": [{ analyses: [PLAIN, { ...PLAIN, where: `not ${IS_TARGET}` }] }, ROWS],
		"a where against a group": [
			{
				analyses: [
					table(["bili"], { by: "sex" }),
					table(["bili"], { where: `sex = 'f' and not ${IS_TARGET}` }),
				],
			},
			ROWS,
		],
		"three wheres": [
			{ analyses: [PLAIN, { ...PLAIN, where: `age < ${AGE}` }, { ...PLAIN, where: `age > ${AGE}` }] },
			/Adding and subtracting .* could single out 1 of your records/,
		],
		"an added incomplete patient": [
			{
				analyses: ["", ` or age = ${INCOMPLETE_AGE}`].map((more) => ({
					...PLAIN,
					where: `chol is not null${more}`,
				})),
			},
			ROWS,
		],
		"a filled gap": [
			{
				derive: { copy: number(`case when age = ${INCOMPLETE_AGE} then 300 else chol end`, [0, 2000]) },
				analyses: [glm("bili ~ chol"), glm("bili ~ copy")],
			},
			ROWS,
		],
		"levels of single patients": [
			{ levels: { time: time!.slice(0, 30) }, analyses: [table(["time"], { by: "hepato" })] },
			CONSTANT,
		],
		"a where of one": [{ analyses: [{ ...PLAIN, where: IS_TARGET }] }, /cover only 1 of your records/],
		"two groupings": [
			{
				derive: { other: { expression: `sex = 'f' and not ${IS_TARGET}` } },
				analyses: [table(["bili"], { by: "sex" }), table(["bili"], { by: "other" })],
			},
			VALUES,
		],
		"a weight of 0": [{ derive: changed("0", "1"), analyses: [PLAIN, { ...PLAIN, weights: "copy" }] }, ROWS],
		"a weight of 2": [{ derive: changed("2", "1"), analyses: [{ ...PLAIN, weights: "copy" }] }, CONSTANT],
		"two weights": [
			{
				derive: changed("9", "albumin"),
				analyses: ["albumin", "copy"].map((weights) => cox("age", { weights })),
			},
			VALUES,
		],
		"a propensity model": [
			{
				analyses: [
					{ kind: "propensity", name: "p", formula: `hepato ~ I(age / (1 - ${TARGET}))` },
					glm("bili ~ hepato", { weights: "p" }),
					glm("bili ~ hepato"),
				],
			},
			ROWS,
		],
		"an imputed copy": [{ derive: nulled, analyses: [glm("albumin ~ copy + chol", { impute: true })] }, ROWS],
		"an auxiliary copy": [
			{ derive: nulled, analyses: [glm("albumin ~ chol", { impute: { auxiliary: ["copy"] } })] },
			ROWS,
		],
		"a term of an incomplete patient": [
			{ analyses: [glm(`bili ~ chol + I(age == ${INCOMPLETE_AGE})`, { impute: true })] },
			CONSTANT,
		],
		"a start time": [
			{ analyses: [{ kind: "cox", formula: `Surv(0.5 * ${TARGET}, time, status == 2) ~ bili` }] },
			CONSTANT,
		],
		"random intercepts": [{ analyses: [PLAIN, glm(`bili ~ I(albumin + ${TARGET}) + (1 | site())`)] }, VALUES],
		"a meta-analysis": [
			{ analyses: [PLAIN, { ...PLAIN, kind: "meta_analysis", where: `not ${IS_TARGET}` }] },
			ROWS,
		],
		"a validation": [
			{ analyses: [cox("bili"), cox(`I(bili + ${TARGET})`, { kind: "validation", horizon: 1000 })] },
			VALUES,
		],
		"a spline of a copy": [
			{
				derive: changed("0"),
				analyses: [glm("albumin ~ ns(bili, df = 3)"), glm("albumin ~ ns(copy, df = 3)")],
			},
			LEVERAGE,
		],
		"knots around one patient": [
			{ analyses: [glm(`bili ~ ns(age, knots = c(${[-2, -1, 0, 1, 2].map((step) => AGE + step / 1000)}))`)] },
			CONSTANT,
		],
		"an offset": [{ analyses: [{ ...PLAIN, offset: `1 * ${TARGET}` }] }, CONSTANT],
		"a stratum": [{ analyses: [cox(`bili + strata${TARGET}`)] }, CONSTANT],
		"two horizons": [{ analyses: [cox("bili", { horizon: 399 }), cox("bili", { horizon: 400 })] }, VALUES],
	};

	it.each(Object.entries(CASES))("are flagged: %s", async (_, [study, finding]) => {
		const findings = await findingsOf(study);
		expect(findings).toMatch(finding);
		expect(findings).not.toContain(String(pbc.bili![5]));
	});

	const SPLIT = Object.entries(CASES).filter(([, [{ analyses }]]) => analyses.length === 2);
	it.each(SPLIT)("are flagged in two jobs: %s", async (_, [{ analyses, ...keys }, finding]) => {
		const [first, second] = analyses.map((one): Study => ({ ...keys, analyses: [one] })) as [Study, Study];
		expect(await findingsOf(second, { earlier: [first] })).toMatch(finding);
		expect(await findingsOf(first, { earlier: [second] })).toMatch(/job old/);
	});

	it("are flagged between two cohorts, and against another technique", async () => {
		const cohort = { where: `not ${IS_TARGET}`, analyses: [PLAIN] };
		expect(await findingsOf(cohort)).toBe("");
		expect(await findingsOf(cohort, { earlier: [{ analyses: [PLAIN] }] })).toMatch(ROWS);

		const description = schemaOf(PATIENTS);
		const sum = { title: "job sum", isAccepted: true, description, columns: ["bili"] };
		expect((await tryOn(PATIENTS, jobOf(description, cohort), [sum])).findings).toEqual([
			expect.stringMatching(
				/^The rows of analysis 1 \(glm, where `not .*`\) and of `bili` in job sum differ by 1 of your records, and not/,
			),
		]);
	});

	it("are flagged if the patient is chosen among those with a missing value", async () => {
		const where = `not (chol is null and age = ${INCOMPLETE_AGE})`;
		expect(await findingsOf({ analyses: [PLAIN, { ...PLAIN, where }, glm("bili ~ chol")] })).toMatch(ROWS);
	});

	it("are counted with those that differ by a missing value", async () => {
		const records = { ...PATIENTS, protime: pbc.protime!.with(7, null as never) };
		const analyses = [PLAIN, glm("bili ~ protime", { where: `not ${IS_TARGET}` })];
		expect(await findingsOf({ analyses }, { records })).toMatch(
			/differ by 2 of your records, 1 of them not because of missing values/,
		);
	});

	it("pass among dozens with a missing value, unless another sum cancels those", async () => {
		const analyses = [PLAIN, glm("bili ~ chol", { where: `not ${IS_TARGET}` })];
		expect(await findingsOf({ analyses })).toBe("");
		expect(await findingsOf({ analyses: [...analyses, glm("bili ~ chol")] })).toMatch(ROWS);
		expect(await findingsOf({ analyses: [...analyses, { ...PLAIN, where: "chol is null" }] })).toBe(
			`Adding and subtracting the sums of analysis 1 (glm), analysis 2 (glm, where \`not (${IS_TARGET})\`) and analysis 3 (glm, where \`chol is null\`) could single out 1 of your records, because they cover overlapping sets of rows.`,
		);
	});

	it("are flagged if tables of different columns have the same groups", async () => {
		const wheres = { bili: undefined, albumin: `age < ${AGE}`, time: `age > ${AGE}` };
		const analyses = Object.entries(wheres).map(([name, where]) => table([name], { by: "hepato", where }));
		expect(await findingsOf({ analyses })).toMatch(
			/Adding and subtracting .* could single out 1 of your records/,
		);
	});

	it("are flagged if another analysis has only one of two who are left", async () => {
		const others = [`age < ${AGE}`, `age > ${AGE}`].map((side) => `${side} and not age = ${INCOMPLETE_AGE}`);
		const analyses = [PLAIN, ...others.map((where) => ({ ...PLAIN, where })), glm("bili ~ chol")];
		expect(await findingsOf({ analyses })).toMatch(
			/Adding and subtracting .* could single out 2 of your records/,
		);
	});

	describe("after the last event but one", () => {
		const deaths = time!.filter((_, row) => pbc.status![row] === 2).sort((one, other) => other - one);
		const cut = cox("bili", { horizon: deaths[1] });
		const derive = { died: { expression: "status = 2" } };
		const curve = { kind: "kaplan_meier", time: "time", event: "died" };
		const followedTo = (last: number) => ({ records: siteOf(PATIENTS, (row) => time![row]! <= last) });

		it("pass beside a curve with revealTimes, which lists the last event anyway and waits for a person", async () => {
			const analyses = [{ ...curve, revealTimes: true }, cut];
			expect(await findingsOf({ derive, analyses }, followedTo(deaths[0]!))).toBe(
				"With `revealTimes`, analysis 1 (kaplan_meier) reveals the times of single records.",
			);
		});

		it("are flagged for two grouped curves with a few events between their horizons", async () => {
			const analyses = [399, 400].map((horizon) => ({ ...curve, horizon }));
			expect(await findingsOf({ derive, analyses })).toMatch(VALUES);
			expect(await findingsOf({ derive, analyses: [curve, analyses[0]!] })).toBe("");
		});

		it("pass beside the whole model only if more than a few are still at risk", async () => {
			const later = time!.filter((days) => days > deaths[1]!).sort((one, other) => one - other);
			const records = {
				...PATIENTS,
				status: pbc.status!.map((own, row) =>
					time![row]! > deaths[1]! ? 2 * Number(time![row] === later[0]) : own,
				),
			};
			const upTo = (last: number) => ({ records: siteOf(records, (row) => time![row]! <= last) });
			const study = { analyses: [cox("bili"), cut] };
			expect(await findingsOf(study, upTo(later[3]!))).toBe("");
			expect(await findingsOf(study, upTo(later[2]!))).toMatch(VALUES);
		});

		it("are flagged beside an event that imitates another horizon", async () => {
			const early = { kind: "cox", formula: "Surv(time, status == 2 & time <= 400) ~ bili" };
			expect(await findingsOf({ analyses: [early, cox("bili", { horizon: 399 })] })).toMatch(VALUES);
		});
	});

	describe("in accepted jobs", () => {
		const without = (one: object) => ({ ...one, where: `not ${IS_TARGET}` });
		const earlier = [{ analyses: [PLAIN] }, { analyses: [without(PLAIN)] }];

		it.each(Object.entries(CASES))("are not flagged again: %s", async (_, [study]) => {
			expect(await findingsOf(study, { earlier: [study] })).toBe("");
		});

		it("are flagged again while those jobs wait", async () => {
			const study = { analyses: [table(["bili"])] };
			expect(await findingsOf(study, { earlier })).toBe("");
			expect(await findingsOf(study, { earlier, areWaiting: true })).toMatch(ROWS);
		});

		it("are flagged again for another column", async () => {
			const all = table(["stage"]);
			expect(await findingsOf({ analyses: [all] }, { earlier })).toBe("");
			expect(await findingsOf({ analyses: [all, without(all)] }, { earlier })).toMatch(ROWS);
			const later = [...earlier, { analyses: [all] }];
			expect(await findingsOf({ analyses: [without(all)] }, { earlier: later })).toMatch(ROWS);

			const outcomes = (name: string) => ({
				analyses: [glm(`${name} ~ albumin`), glm(`${name} ~ I(albumin + ${TARGET})`)],
			});
			expect(await findingsOf(outcomes("stage"), { earlier: [outcomes("bili")] })).toMatch(VALUES);
		});

		it("are flagged for another patient", async () => {
			const analyses = [{ ...PLAIN, where: `not age = ${INCOMPLETE_AGE}` }];
			expect(await findingsOf({ analyses }, { earlier })).toMatch(ROWS);
		});

		it("are flagged if missing values hid the patient there", async () => {
			const hidden = [{ analyses: [PLAIN, without(glm("bili ~ albumin + chol"))] }];
			expect(await findingsOf({ analyses: [without(PLAIN)] }, { earlier: hidden })).toMatch(ROWS);
		});
	});

	it("count a person's rows once", async () => {
		const analyses = [glm("time ~ age"), glm("time ~ age", { where: "not (age = 18)" })];
		expect(await findingsOf({ analyses }, { records: TABLES.colon! })).toContain("by 1 of your persons");
	});

	it.each([
		[140, 10, 3],
		[300, 10, 6],
		[3000, 10, 9],
		[3000, 3, 2],
		[3000, 20, 19],
	])("of %i records with a smallest cell of %i, %i are few", async (rows, smallestCell, few) => {
		const records = { x: Array.from({ length: rows }, (_, row) => row + 1) };
		const without = (count: number) => ({
			smallestCell,
			analyses: [table(["x"]), table(["x"], { where: `x > ${count}` })],
		});
		expect(await findingsOf(without(few), { records })).toContain(`differ by ${few} of your records`);
		expect(await findingsOf(without(few + 1), { records })).toBe("");
	});
});

describe("a marked column", () => {
	const identifying = { age: 5, born: "year", entered: "month", stage: "never" };
	const derived = (expression: string, bounds?: number[]): Study => ({
		derive: { first: { expression, bounds }, second: { expression: "first", bounds } },
		analyses: [table(["second"])],
	});

	it.each([
		derived("bin(age, 45, 60)"),
		derived("year(entered) - year(born)", [0, 100]),
		derived("month(entered) > 6"),
		{ analyses: [glm("bili ~ I(age >= 50)", { where: "age < 60" })] },
	])("may be used in its bins (%#)", async (study) => {
		expect(await findingsOf(study, { identifying })).toBe("");
	});

	it.each([
		[
			{ analyses: [glm("bili ~ age")] },
			"`age` is used more finely than by bins of 5, for `age` in analysis 1 (glm).",
		],
		[
			{ analyses: [{ ...PLAIN, where: "age > 52" }] },
			"bins of 5, for the rows of analysis 1 (glm, where `age > 52`).",
		],
		[{ where: "born < date '1925-07-01'", analyses: [PLAIN] }, "`born` is used more finely than by year"],
		[derived("month(born)", [1, 12]), "`born` is used more finely than by year, for `second`"],
		[derived("day(entered) > 15"), "`entered` is used more finely than by month"],
		[derived("stage > 2"), "The identifying column `stage` is used, for `second` in analysis 1 (table_one)."],
	])("is flagged if used more finely (%#)", async (study, finding) => {
		expect(await findingsOf(study, { identifying })).toContain(finding);
		expect(await findingsOf(study)).toBe("");
	});
});

it("names a job that no longer fits the schema", async () => {
	const { chol: _, ...fewer } = PATIENTS;
	const old = {
		title: "job old",
		isAccepted: true,
		study: jobOf(schemaOf(PATIENTS), { analyses: [glm("bili ~ chol")] }),
	};
	const outcome = await tryOn(fewer, jobOf(schemaOf(fewer), { analyses: [PLAIN] }), [old]);
	expect(outcome).toMatchObject({ findings: [], uncompared: ["job old"] });
});

it("gives up on values that overflow", async () => {
	const study = { analyses: [glm("bili ~ I(1e200 * albumin)")] };
	await expect(tried(study)).rejects.toThrow("the values of analysis 1 (glm) are too large");
});

it("gives up before its matrices fill the memory", async () => {
	const names = Array.from({ length: 100 }, (_, at) => `x${at}`);
	const records = Object.fromEntries(names.map((name, at) => [name, age!.map((years) => years + at)]));
	const terms = (power: number) => names.map((_, at) => `I(x0^${power} + ${at})`).join(" + ");
	const analyses = [table(names), ...[2, 3, 4].map((power) => glm(`x0 ~ ${terms(power)}`))];
	await expect(tried({ analyses }, { records })).rejects.toThrow("it would combine too many sums");
});

it("gives up at its time limit", async () => {
	const job = jobOf(schemaOf(PATIENTS), { analyses: [PLAIN] });
	await expect(tryOn(PATIENTS, job, [], 0)).rejects.toMatchObject({ code: "study.trial_unfinished" });
});
