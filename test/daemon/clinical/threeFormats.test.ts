/** A study across a REDCap site, a Stata site and an SPSS site, as in docs/how-to/clinical-files.md. */
import { execFileSync } from "node:child_process";
import { join } from "node:path";
import { expect, it } from "vitest";
import { JOURNEY_TIMEOUT_MS, Terminal } from "../../journeys/terminal.ts";
import { scratch } from "../../node/data/files/tables.ts";
import { HAS_PYREADSTAT, usePyreadstat } from "../../node/data/statistics/python.ts";
import references from "./references.json" with { type: "json" };

const STUDY = `
name: pooled
technique: study
data: { set: patients }
privacy: { mechanism: none }
analyses:
  - { kind: glm, family: binomial, formula: "status ~ age + sex + bmi" }
  - { kind: cox, errors: model, formula: "Surv(futime, status) ~ age + sex + bmi" }
`;
const DIGITS = 6;

const { folder } = scratch();
const [dictionary, redcap, stata, spss] = [
	"dictionary.csv",
	"export.csv",
	"patients.dta",
	"patients.sav",
].map((name) => join(folder, name));
usePyreadstat();

async function federate(members: readonly [Terminal, Terminal, Terminal]): Promise<string[]> {
	const [north, harbor, lakeside] = members;
	await north.run(
		"federation create liver --preset clinical-studies --invite Harbor --invite Lakeside --start --organization North --loopback",
	);
	const enter = async (member: Terminal, file: string) => {
		member.write(file, north.read(file));
		const joined = await member.run(
			`federation join --ticket-file ${file} --start --loopback --wait-for-admission 300`,
		);
		return /^charter hash: (\w{64})$/m.exec(joined)![1]!;
	};
	const [first, second] = await Promise.all([
		enter(harbor, "harbor.ticket"),
		enter(lakeside, "lakeside.ticket"),
		north.run("federation approve Harbor Lakeside --wait 300"),
	]);
	return [first, second];
}

it.skipIf(!HAS_PYREADSTAT)("equals the pooled result", { timeout: JOURNEY_TIMEOUT_MS }, async () => {
	execFileSync("python3", [join(import.meta.dirname, "sites.py"), folder]);
	const members = [new Terminal(), new Terminal(), new Terminal()] as const;
	const [north, harbor, lakeside] = members;
	const [harborsHash, lakesidesHash] = await federate(members);

	await expect(north.run(`data add patients ${redcap} --schema ${dictionary}`)).rejects.toThrow(
		/bounds of bmi/,
	);
	const drafted = await north.run(`data describe ${dictionary} --bounds bmi=5,100 --output schema.yaml`);
	expect(drafted).toContain(`--schema schema.yaml --mapping ${dictionary}`);
	await north.run(`data add patients ${redcap} --schema schema.yaml --mapping ${dictionary} --publish`);
	const shown = await harbor.run(`data add patients ${stata} --schema-from North --wait 300`);
	expect(shown).toMatch(/^bmi .* 5 to 100 kg\/m2 +Body mass index/m);
	lakeside.write("schema.yaml", north.read("schema.yaml").replace("Age at entry", "Alter"));
	await lakeside.run(`data add patients ${spss} --schema schema.yaml --stream`);

	north.write("study.yaml", STUDY);
	const { id } = await north.json<{ id: string }>("job submit study.yaml");
	await Promise.all([
		harbor.run(`job approve ${id} --wait 300 --charter ${lakesidesHash}`),
		lakeside.run(`job approve ${id} --wait 300 --charter ${harborsHash}`),
	]);
	await north.run(`job watch ${id}`);
	const { analyses } = (await north.json<{ answer: { analyses: unknown } }>(`job show ${id}`)).answer;

	expect(analyses).toMatchObject(
		[references.logistic, references.cox].map((fit) => ({
			records: references.records,
			coefficients: fit.map(({ estimate, standardError }) => ({
				estimate: expect.closeTo(estimate, DIGITS),
				standardError: expect.closeTo(standardError, DIGITS),
			})),
		})),
	);

	// Value labels are cells, which a draft leaves out. Variable labels are not.
	const draft = await lakeside.run(`data describe ${spss}`);
	expect(draft).toContain("SEX: { kind: category, values: FILL, description: Sex as registered }");
	expect(draft).toMatch(/AGE: . kind: number, unit: years, .* description: Age \(years\)/);
	await Promise.all(members.map((member) => member.stop()));
});
