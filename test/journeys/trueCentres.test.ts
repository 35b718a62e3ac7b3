/** Four hospitals run three papers on their true shares of the patients. One of them has three. */
import { expect, it } from "vitest";
import type { JobDetail } from "../../node/api/jobs/jobs.ts";
import type { StudyAnswer } from "../../src/techniques/study/contract/answer.ts";
import { centreFiles, compareWithR, expectedOutcomes, PAPERS } from "./centres/papers.ts";
import { foundFederation } from "./federation.ts";
import { JOURNEY_TIMEOUT_MS, type Terminal } from "./terminal.ts";

const number = (least: number, largest: number) => ({
	kind: "number",
	bounds: [least, largest],
	missing: "middle",
});
const category = (...values: string[]) => ({ kind: "category", values });
const datasetName = (table: string) => table.replace("_", "-");
const YES_NO = category("No", "Yes");
const CODED = category("0_no", "1_yes");
const FLAG = { kind: "yes-no" };

const COLUMNS: Record<string, object> = {
	opt: {
		...{ Group: category("C", "T"), Black: YES_NO, "Use.Tob": YES_NO, "Preg.ended...37.wk": YES_NO },
		...{ Education: category("8-12 yrs", "LT 8 yrs", "MT 12 yrs"), Age: number(10, 60), BMI: number(10, 80) },
		...{ "BL.PD.avg": number(0, 10), Birthweight: number(0, 7000), "GA.at.outcome": number(0, 320) },
	},
	indo_rct: {
		...{ rx: category("0_placebo", "1_indomethacin"), gender: category("1_female", "2_male") },
		...{ status: category("0_inpatient", "1_outpatient"), sod: CODED, pep: CODED, outcome: CODED },
		...{ age: number(18, 100), risk: number(0, 10) },
	},
	bmt: {
		...{ group: number(1, 3), t2: number(0, 3000), d3: FLAG, z3: FLAG, z8: FLAG },
		...{ z1: number(0, 100), z2: number(0, 100), z7: number(0, 3000) },
	},
};

it("runs three papers on their true centres", {
	tags: "operations",
	timeout: JOURNEY_TIMEOUT_MS,
}, async () => {
	const members = await foundFederation({ size: 4, rules: "privacyFloor: { allowExactResults: true }" });
	const [author] = members;
	const submit = (table: string, name: string, analyses: readonly object[] = PAPERS[table]!.analyses) => {
		const job = {
			name,
			description: "Paper",
			technique: "study",
			data: { set: datasetName(table) },
			analyses,
		};
		author.write("study.yaml", JSON.stringify({ ...job, privacy: { mechanism: "none" } }));
		return author.run("job submit study.yaml");
	};
	const outcomes = async (table: string, name: string, field: "answer" | "partialAnswer" = "answer") => {
		const found = await author.waitFor(`job show ${name}`, (job: JobDetail) => job[field]);
		const { analyses, organizations } = found as unknown as StudyAnswer;
		expect(organizations).toBe(members.length);
		return analyses.map((one) => compareWithR(table, one));
	};
	const approve = (name: string, places: readonly number[]) =>
		Promise.all(places.map((place) => members[place]!.run(`job approve ${name} --wait 120`)));
	for (const table of Object.keys(COLUMNS))
		await Promise.all(members.map((one, place) => offer(one, place, table)));

	await submit("opt", "periodontal");
	// The answer rounds Table 1's means where a few values are missing.
	expect(await outcomes("opt", "periodontal")).toEqual(expectedOutcomes("opt").with(0, "close"));

	// The sensitivity analysis leaves out two patients at two hospitals. The others do not wait for it.
	await submit("bmt", "marrow");
	// The early Table 1 is rounded, because the held analysis might differ from it by a few records overall.
	const early = expectedOutcomes("bmt").with(0, "rounded").with(3, "refused");
	expect(await outcomes("bmt", "marrow", "partialAnswer")).toEqual(early);
	await approve("marrow", await placesAsked(members, "marrow"));
	expect(await outcomes("bmt", "marrow")).toEqual(expectedOutcomes("bmt"));

	await submit("indo_rct", "pancreatitis");
	await approve("pancreatitis", [1, 2, 3]);
	expect(await outcomes("indo_rct", "pancreatitis")).toEqual(expectedOutcomes("indo_rct"));

	// Nobody is asked about the same patients again, although this model adds a column.
	await submit("indo_rct", "revision", [
		{
			kind: "glm",
			family: "binomial",
			formula: "outcome ~ rx + pep + sod",
			where: "status == '1_outpatient'",
		},
	]);
	expect(await author.run("job watch revision --timeout 120")).toContain("579 records from 4 organizations");
	await Promise.all(members.map((member) => member.stop()));
});

/** Registers a centre's file, and approves the author's project. */
async function offer(member: Terminal, place: number, table: string): Promise<void> {
	const features = { scale: "symmetric", columns: COLUMNS[table] };
	member.write(`${table}.csv`, centreFiles(table)[place]!);
	member.write("schema.yaml", JSON.stringify({ name: table, features, ignore: [PAPERS[table]!.centre] }));
	await member.run(`data add ${datasetName(table)} ${table}.csv --schema schema.yaml`);
	if (place === 0) return;

	const until = new Date(Date.now() + 86_400_000).toISOString().slice(0, 10);
	await member.run(
		`approval grant --purpose Paper --member North --dataset ${datasetName(table)} --all-columns --technique study --exact-analyses 10 --until ${until}`,
	);
}

async function placesAsked(members: readonly Terminal[], job: string): Promise<number[]> {
	const views = await Promise.all(members.map((member) => member.json<JobDetail>(`job show ${job}`)));
	return views.flatMap(({ decision }, place) => (decision === "pending" ? place : []));
}
