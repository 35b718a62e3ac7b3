/** Programs over columns that different organizations have of the same people, beside the same over one table. */
import { expect, it } from "vitest";
import { parseAnyJob } from "#src/catalog/specification.ts";
import type { DatasetSchema } from "#src/data/schema.ts";
import type { Program, ProgramChoice } from "#src/techniques/mpc/program.ts";
import { correlation } from "#src/techniques/mpc/programs/regression/correlation.ts";
import { linearRegression } from "#src/techniques/mpc/programs/regression/linearRegression.ts";
import { StageCircuit } from "#src/techniques/mpc/stageCircuit.ts";
import type { QueryRecords } from "#src/techniques/queries/records.ts";
import { peopleRecords, population } from "#test/src/techniques/queries/recordsForTests.ts";
import { runInTheClear } from "../../inTheClear.ts";
import { runProgram } from "../clearProgram.ts";

const PEOPLE = 80;
const age = { column: "age", bounds: [0, 100] };
const income = { column: "income", bounds: [0, 1e4] };
const whole = peopleRecords(population(PEOPLE));

/** One column of the same people. */
function siteWith(column: "age" | "income"): QueryRecords {
	const place = whole.dataset.columns.indexOf(column);
	const features = whole.dataset.features.filter((_, i) => i % 2 === place);
	return { dataset: { ...whole.dataset, features, columns: [column] }, label: { kind: "none" } };
}

/** What is opened, and what is made of it. @param tampers with what a site shares */
function run<Choice extends ProgramChoice>(
	program: Program<Choice>,
	written: object,
	sites: readonly QueryRecords[],
	tampers: (inputs: Record<string, bigint[]>, site: number) => void = () => {},
) {
	const choice = program.schema.parse({ name: program.name, ...written });
	const parties = sites.length;
	const of = {
		parties: Math.max(3, parties),
		contributors: parties,
		isPrivate: false,
		joinedRecords: PEOPLE,
	};
	const stage = new StageCircuit(program.field, of);
	const description = {} as DatasetSchema;
	program.write(stage, choice, description);
	const inputs = sites.map((records, site) => {
		const own = program.inputs(choice, records, ["has", "table"], description);
		const shared = Object.fromEntries(
			Object.entries(own).map(([name, values]) => [name, Array.from(values, BigInt)]),
		);
		tampers(shared, site);
		return shared;
	});
	const { outputs } = runInTheClear(stage.build(), { inputs });
	const result = program.result(
		choice,
		{ outputs, contributors: parties, organizations: [], deviation: () => 0 },
		description,
	);
	return { outputs, result };
}

const apart = [siteWith("age"), siteWith("income")];

it("comes to what one table of all columns would", () => {
	const columns = { columns: [age, income] };
	expect(run(correlation, columns, apart).result).toEqual(runProgram(correlation, columns, [whole]).result);
	const regression = { target: income, features: [age] };
	const slope = expect.closeTo(100, 0);
	for (const result of [
		run(linearRegression, regression, apart).result,
		runProgram(linearRegression, regression, [whole]).result,
	])
		expect(result).toMatchObject({ coefficients: [{ column: "age", coefficient: slope }], records: PEOPLE });
});

it("says which columns nobody has, or several have", () => {
	const columns = { columns: [age, income, { column: "height", bounds: [0, 3] }] };
	expect(run(correlation, columns, [...apart, siteWith("age")]).result).toEqual({
		correlations: null,
		columnsOfNobody: ["height"],
		columnsOfSeveral: ["age"],
		columnsOfFewRecords: [],
	});
});

/** Nothing but whether the columns are fit, and how many have them. */
function expectNothingOf(outputs: Readonly<Record<string, readonly bigint[]>>): void {
	const { owners: _, fit: __, ...others } = outputs;
	expect(Object.values(others).flat()).toEqual(
		Object.values(others).flatMap((values) => values.map(() => 0n)),
	);
}

it("opens nothing of columns that several have", () => {
	const of = [correlation, { columns: [age, income] }] as const;
	const regression = [linearRegression, { target: income, features: [age] }] as const;
	const sites = [...apart, siteWith("income")];
	for (const { outputs, result } of [run(...of, sites), run(...regression, sites)]) {
		expect(result).toMatchObject({ columnsOfSeveral: ["income"] });
		expectNothingOf(outputs);
	}
});

it("opens nothing where few records make up what is different in a column", () => {
	const marking = (records: number) =>
		run(linearRegression, { target: income, features: [age] }, apart, ({ table }, site) => {
			if (site === 0) for (let row = 0; row < PEOPLE; row++) table![2 * row] = row < records ? 1024n : -1024n;
		});
	for (const records of [1, 5]) {
		const { outputs, result } = marking(records);
		expect(result).toEqual({
			coefficients: null,
			columnsOfNobody: [],
			columnsOfSeveral: [],
			columnsOfFewRecords: ["age"],
		});
		expectNothingOf(outputs);
	}
	expect(marking(10).result).toMatchObject({ records: PEOPLE });
});

it("ends where a site adds to a column that it says it has not", () => {
	const adding = () =>
		run(correlation, { columns: [age, income] }, apart, ({ table }, site) => {
			if (site === 0) table![1] = 1n;
		});
	expect(adding).toThrow("party 0 fails a check");
});

it("is refused for what would need more than the columns", () => {
	const job = (changes: object) => () =>
		parseAnyJob(
			JSON.stringify({
				name: "joined",
				technique: "secure_mpc",
				protocol: "secret_sharing",
				data: { set: "patients", records: 100 },
				program: { name: "correlation", columns: [age, income] },
				privacy: { mechanism: "none" },
				...changes,
			}),
			"job.yaml",
		);
	expect(job({})).not.toThrow();
	const where = [{ column: "age", between: [0, 50] }];
	for (const changes of [
		{ data: { set: "patients" }, keys: {} },
		{ program: { name: "sum", ...age } },
		{ program: { name: "correlation", columns: [age, income], where } },
		{ program: { name: "correlation", columns: [age, income], minimumRecords: 101 } },
		{ privacy: { mechanism: "distributed_gaussian", epsilon: 1, delta: 1e-6 } },
	])
		expect(job(changes)).toThrow(expect.objectContaining({ code: "job.invalid" }));
});
