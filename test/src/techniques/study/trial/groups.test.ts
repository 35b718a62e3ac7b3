/** Values that single out a few records only among the rows of one group. */
import { describe, expect, it } from "vitest";
import { jobOf, type Study, schemaOf, type Table, tryOn } from "./trying.ts";

const column = <Cell>(cellAt: (row: number) => Cell) => Array.from({ length: 180 }, (_, row) => cellAt(row));
const spread = (row: number, step: number) => ((row * step) % 181) / 181;

/** Even rows are women, of whom 20 are over 89. The men of the first rows are over 89 too. */
function listPatients(oldMen: number): Table {
	const isOld = (row: number) => (row % 2 === 0 ? row < 40 : row < 2 * oldMen);
	return {
		sex: column((row) => (row % 2 === 0 ? "f" : "m")),
		ward: column((row) => "abc"[row % 3]!),
		age: column((row) => (isOld(row) ? 90 + 5 * spread(row, 17) : 40 + 45 * spread(row, 17))),
		bili: column((row) => 1 + 9 * spread(row, 67)),
		albumin: column((row) => 2 + 3 * spread(row, 101)),
		time: column((row) => 1 + 900 * spread(row, 43)),
		died: column((row) => Number(row % 7 < 3)),
	};
}

async function findingsOf(study: Study, records = listPatients(1), earlier: readonly Study[] = []) {
	const schema = schemaOf(records);
	const others = earlier.map((one) => ({ title: "job old", isAccepted: true, study: jobOf(schema, one) }));
	return (await tryOn(records, jobOf(schema, study), others)).findings;
}

const model = (kind: string, formula: string, keys = {}): Study => ({
	analyses: [{ kind, formula, ...keys }],
});
const glm = (terms: string) => model("glm", `died ~ ${terms}`);
const HIDDEN = 'bili * (sex == "f" | age > 89)';
const derive = {
	hidden: { expression: "case when sex = 'f' or age > 89 then bili else 1 end", bounds: [0, 10] },
};

const CONSTANT = {
	"a person-time": model("event_rates", "died ~ sex", { personTime: `1 + ${HIDDEN}` }),
	"a term": glm(`sex + I(1 + ${HIDDEN})`),
	"an outcome": model("glm", `I(${HIDDEN}) ~ sex`),
	"a term of a parametric survival model": model("aft", `Surv(time, died) ~ sex + I(${HIDDEN})`),
	"its time": model("aft", `Surv(1 + ${HIDDEN}, died) ~ sex`),
	"a column of Table 1": { derive, analyses: [{ kind: "table_one", by: "sex", columns: ["hidden"] }] },
	"a reference level": glm('ward + I(bili * (ward != "a" | age == 90))'),
	"a number with two values": glm(`I(2 + 3 * (sex == "m")) + I(${HIDDEN})`),
	"a stratum": model("cox", `Surv(time, died) ~ strata(sex) + I(${HIDDEN})`, { baseline: "common" }),
	"a cell of an interaction": glm(
		`relevel(sex, "m") * relevel(ward, "b") + I(${HIDDEN} + bili * (ward != "b"))`,
	),
	"a chosen group": glm("I(age > 89) + sex:bili"),
	"the records with one outcome": model("glm", `I(sex == "m") ~ I(${HIDDEN})`),
};

describe("a value that is constant in a group for all but one record", () => {
	it.each(Object.entries(CONSTANT))("is flagged once: %s", async (_, study) => {
		expect(await findingsOf(study)).toEqual([
			expect.stringMatching(/^Within a group of .* is the same for all but 1 of your records\.$/),
		]);
	});

	it("is not flagged again after it was accepted", async () => {
		expect(await findingsOf(CONSTANT["a term"], listPatients(1), [CONSTANT["a term"]])).toEqual([]);
	});

	it("is flagged when a later study adds the group", async () => {
		const pooled = glm(`I(1 + ${HIDDEN})`);
		expect(await findingsOf(pooled)).toEqual([]);
		expect(await findingsOf(CONSTANT["a term"], listPatients(1), [pooled])).toHaveLength(1);
	});
});

it.each([
	[0, []],
	[3, [expect.stringContaining("all but 3 of your records")]],
	[4, []],
])("a group with %i exceptions is flagged only if they are few", async (oldMen, findings) => {
	expect(await findingsOf(CONSTANT["a person-time"], listPatients(oldMen))).toEqual(findings);
});

it("flags a copy of another value in a group, whichever study comes first", async () => {
	const [plain, copy] = [glm("sex + albumin"), glm(`sex + I(albumin + ${HIDDEN})`)];
	const flagged = [expect.stringMatching(/^Within a group of `sexm`, .*job old.* differ for only 2 of your/)];
	expect(await findingsOf(copy, listPatients(2))).toEqual([]);
	expect(await findingsOf(copy, listPatients(2), [plain])).toEqual(flagged);
	expect(await findingsOf(plain, listPatients(2), [copy])).toEqual(flagged);
});

it.each([
	`sex + I(1e-6 * albumin + ${HIDDEN})`,
	`sex + albumin + time + I(2 * albumin + time / 100 + ${HIDDEN})`,
	`sex + ward + I(10 * (ward == "b") + ${HIDDEN})`,
])("flags a high leverage in a group: %s", async (terms) => {
	expect(await findingsOf(glm(terms))).toEqual([
		expect.stringMatching(/^Within a group of `sexm`, .* single out 1 of your records/),
	]);
});

describe("an ordinary small cell passes", () => {
	const records = {
		...listPatients(1),
		// Two of the smokers are men.
		smokes: column((row) => Number(row % 2 === 0 ? row < 80 : row < 4)),
		// Two men and 30 women leave early.
		days: column((row) => (row < 4 || (row % 2 === 0 && row < 60) ? 1 + row / 3 : 100 + row)),
	};
	const early = {
		early: { expression: "days < 30" },
		capped: { expression: "least(days, 30)", bounds: [0, 30] },
	};

	it.each([
		glm("smokes + sex * albumin"),
		glm("sex + I(age > 89)"),
		glm("sex + I(1 * (age > 89))"),
		model("glm", "I(days < 30) ~ sex * albumin"),
		{ derive: early, ...model("cox", "Surv(capped, early) ~ sex") },
		model("aft", "Surv(pmin(days, 30), days < 30 & days > 2) ~ albumin"),
	])("%#", async (study) => expect(await findingsOf(study, records)).toEqual([]));
});
