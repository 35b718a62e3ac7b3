/** The fits of a study, used as models through the CLI. */
import { readFile, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { expect, it, onTestFinished } from "vitest";
import { Fleet } from "../daemon/fleet.ts";
import { runCli } from "../node/cli/cli.ts";
import { measureGap, runOnnx } from "../src/techniques/boostedSplines/exports/runOnnx.ts";
import { EXPECTED, PICKED, ROWS, type Row, SCHEMA } from "../src/techniques/study/models/rotterdam.ts";

const STUDY = {
	name: "outcomes",
	technique: "study",
	data: { set: "rotterdam" },
	privacy: { mechanism: "none" },
	analyses: [
		{ kind: "table_one", columns: ["age"] },
		{ kind: "glm", name: "dying", formula: "death ~ age + size", where: "age < 70" },
		{ kind: "cox", formula: "Surv(dtime, death) ~ age + size + log1p(nodes)" },
		{ kind: "glm", formula: "death ~ age + strata(site())" },
	],
};

function formatCsv(rows: readonly Row[], columns = Object.keys(rows[0]!)): string {
	return [columns, ...rows.map((row) => columns.map((name) => row[name]))]
		.map((cells) => cells.join())
		.join("\n");
}

it("lists, shows, applies, exports and evaluates a study's fits", async () => {
	const fleet = await Fleet.start(4);
	onTestFinished(() => fleet.end());
	await fleet.found({ privacyFloor: { requireDifferentialPrivacy: false, techniques: ["none"] } });
	const { directory } = fleet.node(0);
	const write = (name: string, text: string) =>
		writeFile(join(directory, name), text).then(() => join(directory, name));
	const attempt = (...args: string[]) => runCli(["--data-dir", directory, ...args]);
	async function run(...args: string[]) {
		const result = await attempt(...args);
		expect(result.code, result.stderr).toBe(0);
		return result;
	}
	const answer = async (...args: string[]) => JSON.parse((await run(...args, "--json")).stdout);

	const schema = await write("schema.yaml", JSON.stringify(SCHEMA));
	const quarter = ROWS.length / 4;
	for (const [at, node] of fleet.nodes.entries()) {
		const file = await write(`part-${at}.csv`, formatCsv(ROWS.slice(quarter * at, quarter * (at + 1))));
		const flags = at === 1 ? ["--stream"] : [];
		const added = await runCli([
			"--data-dir",
			node.directory,
			"data",
			"add",
			"rotterdam",
			file,
			"--schema",
			schema,
			...flags,
		]);
		expect(added.code, added.stderr).toBe(0);
	}
	await run("job", "submit", await write("study.yaml", JSON.stringify(STUDY)));
	expect((await run("job", "watch", "outcomes")).stdout).toMatch(
		/Analyses 2, 3 are models\. Predict with `(npx )?althing --data-dir \S+ model predict \w+ FILE --analysis 2`/,
	);

	const { models } = await answer("model", "ls");
	expect(models).toMatchObject([
		{ id: expect.stringMatching(/-a2$/), analysis: { name: "dying" }, cost: { status: "not_private" } },
		{ id: expect.stringMatching(/-a3$/), analysis: { kind: "cox" } },
	]);

	const patients = await write("new.csv", formatCsv(PICKED, ["nodes", "size", "age"]));
	expect((await attempt("model", "predict", "outcomes", patients)).stderr).toMatch(
		/has 3 fits.*\n.*2 {2}dying.*\n.*3 {2}Surv.*\n.*cannot predict/,
	);
	expect((await attempt("model", "show", "outcomes", "--analysis", "1")).stderr).toContain('has no fit "1"');
	expect((await attempt("model", "show", "outcomes", "--analysis", "4")).stderr).toContain("(1 | site())");

	const survival = ["--analysis", "3", "--horizons", "365,1825,3650"];
	const risks = await answer("model", "predict", "outcomes", patients, ...survival);
	expect(risks.names[1]).toBe("risk of death by dtime=1825");
	expect(measureGap(risks.outputs.flat(), EXPECTED.default.flat())).toBeLessThan(0.005);
	await run("model", "export", "outcomes", ...survival, "--output", join(directory, "out"));
	const exported = await runOnnx(await readFile(join(directory, "out", "model.onnx")), PICKED);
	expect(measureGap(exported, risks.outputs.flat())).toBeLessThan(1e-6);

	const gaps = await write("gaps.csv", "age,size\n75,20-50\n,20-50\n50,huge\n");
	const partial = await run("model", "predict", models[0].id, gaps, "--json");
	expect(JSON.parse(partial.stdout)).toMatchObject({
		outputs: [
			[expect.any(Number), expect.any(Number)],
			[null, null],
			[null, null],
		],
		classes: [expect.any(String), null, null],
		unpredicted: 2,
		outsideCohort: 2,
	});
	const table = await run("model", "predict", "outcomes", gaps, "--analysis", "dying");
	expect(table.stdout).toMatch(/3 +NA +NA +NA/);
	expect(table.stderr).toContain("2 of 3 rows have no prediction");
	const refused = fleet
		.node(0)
		.client.call("model.predict", { job: "outcomes", analysis: 2, rows: [{ age: null, size: ">50" }] });
	await expect(refused).rejects.toMatchObject({ code: "model.bad_input" });

	const { card } = await answer("model", "show", "outcomes", "--analysis", "3");
	for (const text of [
		"Hazard ratio (95% CI)",
		"2,982 records",
		"estimated from all of them together",
		"without differential privacy",
	])
		expect(card).toContain(text);

	const ofCox = await answer("model", "evaluate", "outcomes", "--analysis", "3");
	expect(ofCox).toMatchObject({ apparent: true, records: 745 });
	expect(ofCox.measures.concordance.value).toBeCloseTo(EXPECTED.concordance, 8);
	const ofGlm = await run("model", "evaluate", "outcomes", "--analysis", "dying", "--where", "nodes > 0");
	expect(ofGlm.stdout).toMatch(/Apparent performance[\s\S]*AUC[\s\S]*calibration slope/);
	expect((await attempt("model", "evaluate", models[0].id, "--by", "size")).stderr).toContain("`where`");
});
