/** The comparison of a member's file with a proposal, and the mapping that it suggests. */
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { gunzipSync } from "node:zlib";
import { describe, expect, it } from "vitest";
import { parse } from "yaml";
import { formatFit, formatMappingFile } from "#node/cli/data/fitText.ts";
import {
	applyAnswers,
	askAboutFit,
	describeNextCommand,
	hasOnlyDoubts,
} from "#node/cli/data/offeringMapping.ts";
import { addCounts } from "#node/data/describing/columnLook.ts";
import { type MatchOptions, matchFile } from "#node/training/match/matchFile.ts";
import { describeCoarseRange, findCoarseRange, readNumbers } from "#node/training/match/ranges.ts";
import { judgeMatch, summarizeUnresolved } from "#node/training/member/fileCheck.ts";
import { mappingShapeFor } from "#src/data/mapping/check.ts";
import { datasetSchemaShape } from "#src/data/schema.ts";

type Table = Record<string, readonly string[]>;

const ROWS = 200;
const count = (cells: readonly string[]) => addCounts(cells.map((cell) => [cell, 1]));
const cycle = (...values: string[]) => Array.from({ length: ROWS }, (_, row) => values[row % values.length]!);
const spread = (low: number, high: number, factor = 1, offset = 0) =>
	Array.from({ length: ROWS }, (_, row) =>
		((low + ((high - low) * row) / ROWS) * factor + offset).toPrecision(5),
	);
const ILL = { ill: cycle("no", "yes") };

/** Matches a file with the proposal that another table would make, and checks that the suggested mapping is valid. */
function match(proposer: Table, file: Table, options: MatchOptions = {}, targets = ["ill"]) {
	const columns = Object.entries(proposer).map(([name, cells]) => {
		const values = [...new Set(cells)].filter(Boolean);
		const isFlag = values.toSorted().join() === "0.0,1.0";
		if (isFlag || (values.length > 6 && values.every((value) => Number.isFinite(Number(value)))))
			return { name, kind: "number", bounds: [-1e9, 1e9], missing: 0, unreadable: "missing" };
		if (targets.includes(name)) return { name, kind: "category", values };
		return values.toSorted().join() === "0,1"
			? { name, kind: "yes-no", missing: "no", unreadable: "missing" }
			: { name, kind: "category", values, codes: true };
	});
	const schema = datasetSchemaShape.parse({ name: "open", features: { scale: "symmetric", columns } });
	const ranges = columns.flatMap(({ name, kind }) => {
		const numbers = kind === "number" ? readNumbers(count(proposer[name]!)) : [];
		return numbers.length === 0 ? [] : { column: name, ...findCoarseRange(numbers) };
	});
	const cells = new Map(Object.entries(file).map(([name, column]) => [name, count(column)]));
	const found = matchFile({ schema, targets, ranges }, { header: Object.keys(file), cells }, options);
	if (Object.keys(found.mapping).length > 0) mappingShapeFor(schema).parse(found.mapping);
	return {
		...found,
		summary: found.mismatches.map(({ column, code, status }) => `${column} ${code} ${status}`),
	};
}

it("asks about a unit that only the file states, if there is only a schema to compare with", () => {
	const matchWeight = (unit: string | undefined, answer?: string) => {
		const columns = { weight: { kind: "number", bounds: [0, 250], ...(unit && { unit }) } };
		const schema = datasetSchemaShape.parse({ name: "wards", features: { scale: "symmetric", columns } });
		const file = { header: ["weight_lb"], cells: new Map([["weight_lb", count(spread(110, 240))]]) };
		const answers = answer === undefined ? {} : { "unit:weight": answer };
		return matchFile({ schema, targets: [], ranges: [] }, file, { owner: "schema", answers });
	};
	const converted = { weight: { column: "weight_lb", factor: 0.45359237 } };

	const question = matchWeight(undefined).mismatches.find(({ status }) => status === "question");
	expect(question?.choices).toEqual(["lb to kg (× 0.4536)", "lb to g (× 453.6)"]);
	expect(matchWeight(undefined, question!.choices![0]).mapping).toEqual(converted);
	expect(matchWeight(undefined, "").mismatches.map(({ code }) => code)).toEqual(["renamed_column"]);
	expect(matchWeight("kg").mapping).toEqual(converted);
});

const matchFeatures = (proposer: Table, file: Table, options?: MatchOptions) =>
	match({ ...proposer, ...ILL }, { ...file, ...ILL }, options);

const PROPOSER = {
	age: spread(30, 80),
	sex: cycle("female", "male"),
	weight: spread(55, 110),
	bmi: spread(19, 35),
	...ILL,
};
const MEMBER = {
	Age: spread(35, 85),
	Gender: cycle("F", "M"),
	"Weight (lb)": spread(55, 110, 2.2046),
	ill: cycle("N", "Y"),
	remark: cycle("seen", "called"),
};

describe("a file with several mismatches", () => {
	it("gets all of them at once, and one mapping", () => {
		const { mapping, unchanged } = match(PROPOSER, MEMBER);
		expect(mapping).toEqual({
			age: { column: "Age" },
			sex: { column: "Gender", values: { F: "female", M: "male" } },
			weight: { column: "Weight (lb)", factor: 0.45359237 },
			bmi: { absent: true },
			ill: { values: { N: "no", Y: "yes" } },
			ignore: ["remark"],
		});
		expect(unchanged).toBeUndefined();
	});

	it("has none left under the mapping that is written for editing", () => {
		const fit = match(PROPOSER, MEMBER);
		expect(formatFit(fit as never)).toMatch(/weight +Weight \(lb\) +lb to kg \(× 0\.4536\)\nbmi +- +absent/);
		const again = match(PROPOSER, MEMBER, { mapping: parse(formatMappingFile(fit as never)) });
		expect([again.mismatches, again.unchanged]).toEqual([[], fit.mapping]);
	});

	it("is used only once the mapping is accepted", () => {
		const fit = match(PROPOSER, MEMBER);
		expect(judgeMatch(fit, {}, ["ill"])).toMatchObject({
			misfit: "columns",
			error: { code: "data.wrong_columns" },
		});
		expect(judgeMatch(fit, { acceptMapping: true }, ["ill"])).toEqual({
			mapping: fit.mapping,
			unresolved: [],
		});
	});

	it("is read as it is if version 0.4.0 took it, unless the caller is strict", () => {
		const fit = match(PROPOSER, { ...PROPOSER, weight: spread(55, 110, 2.2046), sex: cycle("F", "M") });
		expect(judgeMatch(fit, {}, ["ill"])).toEqual({ mapping: {}, unresolved: fit.mismatches });
		expect(judgeMatch(fit, { strict: true }, ["ill"])).toMatchObject({ misfit: "values" });
	});

	it("asks about doubtful matches on a terminal, also those that an answer brings up", async () => {
		const [proposer, file] = [
			{ age: PROPOSER.age, ...ILL },
			{ age: PROPOSER.age, flag: cycle("1", "2") },
		];
		const node = { call: async (_: string, { answers }: MatchOptions) => match(proposer, file, { answers }) };
		const replies = ["7", "1", "1", "2", "y"];
		const offer = { node, out: { alwaysNote() {} }, request: {} } as never;
		const decided = await askAboutFit(async () => replies.shift()!, offer, match(proposer, file) as never);
		expect(decided.fit.mapping).toEqual({ ill: { column: "flag", values: { 1: "no", 2: "yes" } } });
		expect([decided.acceptMapping, replies]).toEqual([true, []]);
	});

	describe("with a column under a similar name", () => {
		const [proposer, file] = [
			{ math: spread(400, 670), ...ILL },
			{ math_score: spread(400, 670), ...ILL },
		];
		const node = { call: async (_: string, { answers }: MatchOptions) => match(proposer, file, { answers }) };
		const offer = { node, request: {} } as never;

		it("is not accepted until the printed answer is given", async () => {
			const fit = match(proposer, file);
			expect(judgeMatch(fit, { acceptMapping: true }, ["ill"])).toMatchObject({ misfit: "columns" });
			expect(formatFit(fit as never, true)).toMatch(/--answer '?column:math=math_score/);
			const answered = await applyAnswers(offer, ["column:math=math_score"]);
			expect(answered.fit.mapping).toEqual({ math: { column: "math_score" } });
			expect((await applyAnswers(offer, ["column:math="])).fit.mismatches).toMatchObject([
				{ code: "absent_column", status: "suggested" },
			]);
		});

		it.each([
			[["column:math=maths"], "data.bad_mapping"],
			[["column:art=math_score"], "data.bad_mapping"],
			[["column:math=math_score", "column:ill=math_score"], "data.bad_mapping"],
			[["unit:math=3"], "usage.invalid"],
			[["column:math=CHOICE"], "usage.invalid"],
		])("refuses the answers %j", async (texts, code) => {
			await expect(applyAnswers(offer, texts)).rejects.toMatchObject({ code });
		});

		it("writes a draft in which only the column's own entry needs an edit", () => {
			const draft = parse(formatMappingFile(match(proposer, file) as never));
			expect(draft).toEqual({ math: { absent: true } });
		});
	});
});

describe("an open question", () => {
	const proposer = { ward: cycle("east", "west"), ...ILL };
	const file = { ward_name: cycle("E1", "W1"), ...ILL };
	const named = { "column:ward": "ward_name" };

	it("refuses the file, unless it is to be read as it is", () => {
		const fit = match(proposer, { ward: file.ward_name, ...ILL });
		expect(fit.summary).toEqual(["ward unknown_values question", "ward unknown_values question"]);
		for (const choices of [{ acceptMapping: true }, { strict: true }])
			expect(judgeMatch(fit, choices, ["ill"])).toMatchObject({ error: { code: "data.mapping_needed" } });
		expect(judgeMatch(fit, {}, ["ill"])).toEqual({ mapping: {}, unresolved: fit.mismatches });
	});

	it("is shown before the answer that brings it up, and one command answers both", async () => {
		const fit = match(proposer, file);
		expect(fit.mismatches.map(({ id }) => id)).toEqual([
			"column:ward",
			'value:["ward","E1"]',
			'value:["ward","W1"]',
		]);
		const lines = describeNextCommand(fit as never, ["job", "approve", "x", "--accept-mapping"]);
		expect(lines[2]).toContain(
			`althing job approve x --accept-mapping --answer column:ward=ward_name --answer 'value:["ward","E1"]=CHOICE'`,
		);

		const node = { call: async (_: string, { answers }: MatchOptions) => match(proposer, file, { answers }) };
		const texts = ["column:ward=ward_name", 'value:["ward","E1"]=east', 'value:["ward","W1"]=west'];
		const answered = (await applyAnswers({ node, request: {} } as never, texts)).fit;
		expect(judgeMatch(answered as never, { acceptMapping: true }, ["ill"])).toEqual({
			mapping: { ward: { column: "ward_name", values: { E1: "east", W1: "west" } } },
			unresolved: [],
		});
	});

	it("is closed by declining it, also for the next delivery", () => {
		const answers = { ...named, 'value:["ward","E1"]': "", 'value:["ward","W1"]': "" };
		const fit = match(proposer, file, { answers });
		expect(judgeMatch(fit, { acceptMapping: true }, ["ill"])).toHaveProperty("mapping");
		expect(match(proposer, file, { mapping: fit.mapping, isInherited: true }).summary).toEqual([]);

		const flags = [{ smoker: cycle("0.0", "1.0") }, { smoker: cycle("1", "2") }] as const;
		const declined = matchFeatures(...flags, { answers: { "codes:smoker": "" } });
		expect([declined.summary, declined.mapping]).toEqual([[], { smoker: { missingValues: ["1", "2"] } }]);
	});
});

describe("a survey with other names", () => {
	const sizes = cycle(..."1 10 20 100 500 1000 5000 10000".split(" "));
	const proposer = {
		YearsCodedJob: spread(1, 20),
		CompanySizeNumber: sizes,
		Remote: cycle("Not remote", "Remote"),
	};

	it("needs no answer", () => {
		const file = { MonthsCodedJob: spread(1, 20, 12), company_size: sizes, remote_work: cycle("No", "Yes") };
		expect(judgeMatch(matchFeatures(proposer, file), { acceptMapping: true }, ["ill"])).toEqual({
			mapping: {
				YearsCodedJob: { column: "MonthsCodedJob", factor: expect.closeTo(1 / 12, 9) },
				CompanySizeNumber: { column: "company_size" },
				Remote: { column: "remote_work", values: { No: "Not remote", Yes: "Remote" } },
			},
			unresolved: [],
		});
	});

	it.each(["non_remote", "remote_partner", "remote_before", "on_site"])(
		"does not take %s for Remote",
		(own) => {
			const tables = [{ Remote: proposer.Remote }, { [own]: cycle("No", "Yes") }] as const;
			expect(matchFeatures(...tables).mapping.Remote).toEqual({ absent: true });
		},
	);

	it.each(["non_remote", "on_site"])("asks what yes means in %s", (own) => {
		const answers = { "column:Remote": own };
		const fit = matchFeatures({ Remote: proposer.Remote }, { [own]: cycle("No", "Yes") }, { answers });
		expect(fit.mapping.Remote).toEqual({ column: own });
		expect(fit.summary).toContain("Remote unknown_values question");
	});

	it("lists the unused columns, and checks the unit of any that the operator names", async () => {
		const [theirs, file] = [
			{ YearsCodedJob: proposer.YearsCodedJob },
			{ tenure_months: spread(1, 20, 12), id: spread(1e5, 2e5) },
		];
		const fit = matchFeatures(theirs, file, { answers: { "column:YearsCodedJob": "" } });
		expect(formatFit(fit as never)).toMatch(
			/not used: tenure_months, id\. .*--answer column:YearsCodedJob=NAME/,
		);

		const node = {
			call: async (_: string, { answers }: MatchOptions) => matchFeatures(theirs, file, { answers }),
		};
		const answer = async (text: string) => (await applyAnswers({ node, request: {} } as never, [text])).fit;
		expect((await answer("column:YearsCodedJob=tenure_months")).mapping.YearsCodedJob).toEqual({
			column: "tenure_months",
			factor: expect.closeTo(1 / 12, 9),
		});
		expect((await answer("column:YearsCodedJob=id")).mismatches.at(-1)).toMatchObject({
			code: "other_range",
		});
	});

	it("is offered the mapping of an earlier job, as far as it fits", () => {
		const file = { t: spread(1, 20, 7), r: cycle("a", "b") };
		const earlier = {
			YearsCodedJob: { column: "t", factor: 1 / 7 },
			Remote: { column: "r", values: { a: "Remote", b: "Not remote" } },
		};
		const { YearsCodedJob, Remote } = proposer;
		const fit = matchFeatures({ YearsCodedJob, Remote }, file, { earlier });
		expect(judgeMatch(fit, { acceptMapping: true }, ["ill"])).toEqual({ mapping: earlier, unresolved: [] });
		expect(judgeMatch(fit, {}, ["ill"])).toHaveProperty("misfit");
		expect(matchFeatures({ YearsCodedJob: file.t, Remote: file.r }, file, { earlier }).mapping).toEqual({
			YearsCodedJob: { column: "t" },
			Remote: { column: "r" },
		});
	});
});

it.each([
	[spread(404, 676), "mostly between 256 and 1024"],
	[spread(-30, 3), "mostly between -32 and -0.25"],
	[cycle("0"), "mostly 0"],
])("states a coarse range by ends that enclose most values", (cells, text) => {
	expect(describeCoarseRange(findCoarseRange(readNumbers(count(cells))))).toBe(text);
});

describe("names", () => {
	it.each([
		["systolic_blood_pressure", "SBP"],
		["cholesterol", "chol"],
		["age", "patientAge"],
		["größe", "Größe [cm]"],
		["education", "educ"],
	])("pairs %s with %s", (name, own) => {
		expect(matchFeatures({ [name]: spread(100, 190) }, { [own]: spread(100, 190) }).mapping).toEqual({
			[name]: { column: own },
		});
	});

	it.each([
		["weight", "birth_weight_of_child", "question"],
		["math", "math_score", "blocking"],
		["dose1", "dose2", "question"],
		["score", "points", "question"],
	])("only asks whether %s is %s", (name, own, status) => {
		const tables = [{ [name]: spread(60, 100) }, { [own]: spread(60, 100) }] as const;
		const { mismatches, mapping } = matchFeatures(...tables);
		expect(mismatches).toMatchObject([{ code: "absent_column", status, choices: [own] }]);
		expect(mapping[name]).toEqual({ absent: true });
		expect(matchFeatures(...tables, { answers: { [`column:${name}`]: own } }).mapping[name]).toEqual({
			column: own,
		});
	});

	it("tells a flag from a duration with the same name", () => {
		const [flag, years] = [
			cycle("0.0", "0.0", "1.0"),
			cycle(..."0 0 0 0 0 0 0 0 3 7 12 20 26 35".split(" ")),
		];
		expect(matchFeatures({ smoker: flag }, { smoking_years: years }).mapping.smoker).toEqual({
			absent: true,
		});
		expect(matchFeatures({ icu_days: years }, { icu: flag }).mapping.icu_days).toEqual({ absent: true });
		expect(matchFeatures({ stay: years }, { stay_days: years }).mapping.stay).toEqual({
			column: "stay_days",
		});
	});

	it.each([
		["male", "sex", ["0", "1"]],
		["male", "sex", ["0.0", "1.0"]],
		["sex", "female", ["0", "1"]],
	])("only asks whether %s is %s, if both hold %j", (name, own, codes) => {
		const { summary } = matchFeatures({ [name]: cycle(...codes) }, { [own]: cycle(...codes) });
		expect(summary).toEqual([`${name} absent_column blocking`]);
	});

	it("does not offer a lone column whose values lie elsewhere", () => {
		expect(matchFeatures({ bmi: spread(19, 35) }, { stay: spread(900, 4000) }).summary).toEqual([
			"bmi absent_column suggested",
		]);
	});

	it("never lets the label be absent", () => {
		for (const mapping of [undefined, { ill: { absent: true as const } }])
			expect(match({ age: PROPOSER.age, ...ILL }, { age: PROPOSER.age }, { mapping }).summary).toEqual([
				"ill missing_column blocking",
			]);
	});
});

describe("units", () => {
	it.each([
		["height", 150, 195, 0.01, 0],
		["height", 150, 195, 1 / 2.54, 0],
		["weight", 55, 110, 1000, 0],
		["age", 30, 80, 12, 0],
		["gestational_age", 34, 42, 7, 0],
		["follow_up", 100, 4000, 1 / 365.25, 0],
		["glucose", 70, 190, 1 / 18.016, 0],
		["creatinine", 0.6, 1.9, 88.4, 0],
		["temperature", 36, 39, 1.8, 32],
		["saturation", 85, 100, 0.01, 0],
	])(
		"converts %s of %d to %d, times %d plus %d, from the values alone",
		(name, low, high, factor, offset) => {
			const { mapping } = matchFeatures(
				{ [name]: spread(low, high) },
				{ [name]: spread(low, high, factor, offset) },
			);
			const entry = mapping[name] as { factor: number; offset?: number };
			expect((high * factor + offset) * entry.factor + (entry.offset ?? 0)).toBeCloseTo(high, 1);
		},
	);

	it("converts from the headers alone, and asks if the values contradict them", () => {
		const few = { dose_g: ["0.2"], ill: ["no"] };
		expect(match({ dose_mg: spread(100, 300), ...ILL }, few).mapping).toEqual({
			dose_mg: { column: "dose_g", factor: 1000 },
		});
		expect(matchFeatures({ weight_kg: spread(55, 110) }, { weight_lb: spread(55, 110) }).summary).toContain(
			"weight_kg other_unit question",
		);
	});

	it.each([
		["days_in_icu", "hours_in_icu", 1 / 24],
		["numYearsSmoked", "smoked_num_months", 1 / 12],
		["hours_per_week", "minutes_per_week", 1 / 60],
	])("pairs %s with %s, whose unit is not last", (name, column, factor) => {
		expect(matchFeatures({ [name]: spread(1, 30) }, { [column]: spread(1, 30, 1 / factor) }).mapping).toEqual(
			{
				[name]: { column, factor: expect.closeTo(factor, 9) },
			},
		);
	});

	it("does not warn of a population with a longer lower tail, or of a unit that the operator has confirmed", () => {
		const proposer = { pay: spread(46_000, 150_000) };
		expect(
			matchFeatures(proposer, { pay: [...spread(1000, 15_000), ...spread(30_000, 90_000)] }).summary,
		).toEqual([]);

		const low = { pay: spread(9000, 25_000) };
		expect(matchFeatures(proposer, low).summary).toEqual(["pay other_range warning"]);
		const { summary, mapping } = matchFeatures(proposer, low, { answers: { "unit:pay": "" } });
		expect([summary, matchFeatures(proposer, low, { mapping }).summary]).toEqual([[], []]);
	});

	it("does not convert the heights of infants, which look like adults' inches", () => {
		const { mapping, summary } = matchFeatures(
			{ age: spread(30, 80), height: spread(155, 190) },
			{ age: spread(0.2, 1), height: spread(61, 75) },
		);
		expect(mapping).toEqual({});
		expect(summary).toEqual(["age other_range warning", "height other_unit question"]);
	});

	it.each([
		["age", [30, 80], [1, 9]],
		["age", [1, 9], [30, 80]],
		["follow_up", [100, 4000], [8, 365]],
		["bun", [8, 22], [22, 60]],
		["birthweight", [2.6, 4.1], [1.1, 1.9]],
	] as const)("only asks about %s of %j and %j, which two populations can have", (name, theirs, own) => {
		const fit = matchFeatures({ [name]: spread(theirs[0], theirs[1]) }, { [name]: spread(own[0], own[1]) });
		expect([fit.mapping, fit.summary]).toEqual([{}, [`${name} other_unit question`]]);
	});

	it("only asks about a factor for a column whose name says nothing", () => {
		expect(matchFeatures({ x: spread(2, 9) }, { x: spread(2, 9, 1000) }).summary).toEqual([
			"x other_unit question",
		]);
	});

	it("withdraws an earlier delivery's factor when the export has changed, but not the operator's own", () => {
		const tables = [{ weight: spread(55, 110) }, { weight: spread(55, 110) }] as const;
		const mapping = { weight: { factor: 0.4536 } };
		expect(matchFeatures(...tables, { mapping, isInherited: true }).mapping).toEqual({});
		expect(matchFeatures(...tables, { mapping }).mapping).toEqual(mapping);
	});

	it("suggests nothing between the real centres of a trial", () => {
		const path = join(import.meta.dirname, "../../../journeys/tables/opt.csv.gz");
		const [header, ...rows] = gunzipSync(readFileSync(path))
			.toString()
			.trim()
			.split("\n")
			.map((line) => line.split(",").map((cell) => cell.trim()));
		const places = [...header!.keys()].filter((place) =>
			/^(?:Age|BMI|Birthweight|GA.at.outcome|BL\..*avg|Education)$/.test(header![place]!),
		);
		const clinics = [...Map.groupBy(rows, (row) => row[header!.indexOf("Clinic")]).values()].map((own) =>
			Object.fromEntries(places.map((place) => [header![place]!, own.map((row) => row[place]!)])),
		);
		expect([clinics.length, places.length > 3]).toEqual([4, true]);
		for (const proposer of clinics)
			for (const file of clinics) expect(match(proposer, file, {}, []).mapping).toEqual({});
	});
});

describe("values", () => {
	it.each([
		["status", ["0", "1"], ["alive", "dead"], { alive: "0", dead: "1" }],
		["survived", ["0", "1"], ["alive", "dead"], { alive: "1", dead: "0" }],
		["died", ["alive", "dead"], ["FALSE", "TRUE"], { FALSE: "alive", TRUE: "dead" }],
		["result", ["negative", "positive"], ["nein", "ja"], { nein: "negative", ja: "positive" }],
	])("pairs the classes of %s", (name, classes, own, values) => {
		expect(match({ [name]: cycle(...classes) }, { [name]: cycle(...own) }, {}, [name]).mapping).toEqual({
			[name]: { values },
		});
	});

	it.each([
		["have the same frequencies", ["A", "B"], ["0", "1"], ["A", "B"]],
		["start at another number", ["1", "2"], ["0", "1"], ["1", "2"]],
		[
			"start at another number, of which the last is rare",
			[...Array(99).fill("1"), "2"],
			["0", "1"],
			["1", "2"],
		],
		["may mean either", ["alive", "dead"], ["0", "1"], ["alive", "dead"]],
	])("does not pair classes that %s", (_, own, classes, asked) => {
		const fit = match({ y: cycle(...classes) }, { y: cycle(...own) }, {}, ["y"]);
		expect(fit.mismatches).toMatchObject(
			asked.map((value) => ({ status: "blocking", values: [value], choices: classes })),
		);
		expect(judgeMatch(fit, { acceptMapping: true }, ["y"])).toMatchObject({ misfit: "label" });
	});

	it("converts a survival model's time and event", () => {
		const proposer = { days: spread(10, 3000), relapse: cycle("0", "1") };
		const file = { months: spread(10, 3000, 12 / 365.25), relapse: cycle("censored", "event") };
		expect(match(proposer, file, {}, ["days", "relapse"]).mapping).toEqual({
			days: { column: "months", factor: 30.4375 },
			relapse: { values: { censored: "0", event: "1" } },
		});
	});

	it("reads F as female, and not as false", () => {
		expect(matchFeatures({ female: cycle("0", "1") }, { sex: cycle("F", "M") }).mapping).toEqual({
			female: { column: "sex", values: { F: "yes", M: "no" } },
		});
	});

	it("takes the codes 1 and 2 of a yes-no column for missing until they are paired", () => {
		const { mapping, mismatches } = matchFeatures({ smoker: cycle("0", "1") }, { smoker: cycle("1", "2") });
		expect([mapping, mismatches.length]).toEqual([{ smoker: { missingValues: ["1", "2"] } }, 2]);
	});

	it("reads words and the codes 1 and 2 as a flag that the proposal takes for a number", () => {
		const proposer = { male: cycle("0.0", "1.0"), smoker: cycle("0.0", "0.0", "1.0") };
		const file = { Sex: cycle("F", "M"), smoker: cycle("1", "2") };
		const fit = matchFeatures(proposer, file);
		expect(fit.mapping).toEqual({
			male: { column: "Sex", values: { F: "0", M: "1" } },
			smoker: { missingValues: ["1", "2"] },
		});
		const { id, choices } = fit.mismatches.at(-1)!;
		const answered = matchFeatures(proposer, file, { answers: { [id]: choices![1]! } });
		expect(answered.mapping.smoker).toEqual({ factor: -1, offset: 2 });
	});

	it("reverses a flag with the opposite name that the proposal takes for a number", () => {
		const flag = cycle("0.0", "1.0");
		expect(matchFeatures({ male: flag }, { female: flag }).mapping).toEqual({
			male: { column: "female", factor: -1, offset: 1 },
		});
		const answers = { "column:died": "survived" };
		expect(match({ died: flag }, { survived: flag }, { answers }, ["died"]).mapping).toEqual({
			died: { column: "survived", factor: -1, offset: 1 },
		});
	});

	it("does not guess whether 1 is the living in a vital status", () => {
		const tables = [{ vital_status: cycle("alive", "dead") }, { vital_status: cycle("0", "1") }] as const;
		const fit = match(...tables, {}, ["vital_status"]);
		expect(judgeMatch(fit, { acceptMapping: true }, ["vital_status"])).toMatchObject({ misfit: "label" });
	});

	it("pairs abbreviations, but not blood groups or other wards", () => {
		const proposer = {
			smoking: cycle("never", "current"),
			abo: cycle("A", "B+"),
			ward: cycle("east", "west"),
		};
		const file = { smoking: cycle("N", "C"), abo: cycle("AB", "B-"), ward: cycle("east", "west", "north") };
		expect(matchFeatures(proposer, file).mapping).toEqual({
			smoking: { values: { N: "never", C: "current" } },
		});
	});

	it("leaves a few stray labels out with a warning, and refuses more", () => {
		const withStrays = (strays: number) =>
			match(ILL, { ill: [...Array(strays).fill("x"), ...ILL.ill.slice(strays)] });
		expect([withStrays(4).summary, withStrays(5).summary]).toEqual([
			["ill unknown_values warning"],
			["ill unknown_values blocking"],
		]);
		expect(match(ILL, { ill: cycle("NA") }).summary).toEqual(["ill empty_label blocking"]);
	});
});

describe("a delivery after one with the codes 1 and 2 for 0 and 1", () => {
	const [flag, shifted] = [cycle("0", "1"), cycle("1", "2")];
	const asNumber = cycle("0.0", "1.0");

	it.each([
		["ill", flag, { values: { 1: "0", 2: "1" } }],
		["smoker", flag, { values: { 1: "no", 2: "yes" } }],
		["smoker", flag, { missingValues: ["1", "2"] }],
		["smoker", asNumber, { offset: -1 }],
		["smoker", asNumber, { factor: -1, offset: 2 }],
		["smoker", asNumber, { missingValues: ["1", "2"] }],
	])("loses the recoding of %s only if it has the job's codes (%#)", (name, theirs, entry) => {
		const mapping = { [name]: entry };
		const deliver = (own: string[], isInherited = true) =>
			match({ ...ILL, [name]: theirs }, { ...ILL, [name]: own }, { mapping, isInherited });

		const fit = deliver(flag);
		expect([fit.mapping, fit.summary]).toEqual([{}, [`${name} other_spelling suggested`]]);
		expect(judgeMatch(fit, { strict: true }, ["ill"])).toHaveProperty("misfit");
		for (const kept of [deliver(shifted), deliver(cycle("0", "1", "2")), deliver(flag, false)])
			expect(kept.mapping).toEqual(mapping);
	});
});

it.each<[string, object[], boolean]>([
	["a doubtful value and unit", [{ id: "value:ward" }, { id: "unit:age" }, { status: "warning" }], true],
	["only a warning", [{ status: "warning" }], false],
	["a suggestion", [{ id: "value:ward" }, { status: "suggested" }], false],
	["shifted codes", [{ id: "value:sex", countsAsMissing: true }], false],
	["a doubtful column", [{ id: "column:age" }], false],
])("decides whether a script without the new flags goes on with %s", (_, found, expected) => {
	const mismatches = found.map((one) => ({ id: "other", status: "question", ...one }));
	expect(hasOnlyDoubts({ mismatches, mapping: {} } as never)).toBe(expected);
});

describe("a category that the proposer lacks", () => {
	const proposer = { region: cycle("west"), ...ILL };
	const file = { region: cycle("south"), ...ILL };

	it("is offered unchanged before any replacement", () => {
		expect(
			formatFit(match(proposer, file) as never, true)
				.split("\n")
				.slice(-3),
		).toEqual([
			expect.stringContaining('may be a different category, or another spelling of "west".'),
			expect.stringContaining(`unchanged with --answer 'value:["region","south"]='`),
			expect.stringContaining(`replace it with --answer 'value:["region","south"]=west'`),
		]);
	});

	it.each(['value:["region","south"]=', "values:region="])("is kept by the answer %s", async (text) => {
		const node = { call: async (_: string, { answers }: MatchOptions) => match(proposer, file, { answers }) };
		const { fit } = await applyAnswers({ node, request: {} } as never, [text]);
		const verdict = judgeMatch(fit as never, { acceptMapping: true, strict: true }, ["ill"]);
		expect(verdict).toMatchObject({ mapping: { region: { values: { south: "south" } } } });
		expect(summarizeUnresolved(fit.mismatches)).toEqual([]);
	});

	it("still needs its own answer among shifted codes", () => {
		const shifted = [
			{ smoker: cycle("0", "1"), ...ILL },
			{ smoker: cycle("1", "2"), ...ILL },
		] as const;
		const { summary } = match(...shifted, { answers: { "values:smoker": "" } });
		expect(summary).toContain("smoker unknown_values question");
	});
});
