/** The manual's Python examples for exported models, which must answer as the node does. */
import { readFile, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { digitsSlice, Fleet } from "../daemon/fleet.ts";
import { runCli } from "../node/cli/cli.ts";
import { expectAnswers, HAS_RUNTIMES, python } from "../node/models/trees/python.ts";

const manual = await readFile(new URL("../../docs/how-to/export-models.md", import.meta.url), "utf8");
const examples = [...manual.matchAll(/```python\n(.*?)```/gs)].map(([, code]) => code!);

let fleet: Fleet;
let folder = "";

async function althing(...args: string[]): Promise<string> {
	const { code, stdout, stderr } = await runCli(["--data-dir", folder, ...args], { cwd: folder });
	expect(code, stderr + stdout).toBe(0);
	return stdout;
}

const answerOf = async (...args: string[]) => JSON.parse(await althing("--json", ...args));

describe.skipIf(!HAS_RUNTIMES)("an exported model", () => {
	beforeAll(async () => {
		fleet = await Fleet.start(1);
		folder = fleet.node(0).directory;
	});

	afterAll(() => fleet?.end());

	it("of trees answers alike in ONNX Runtime and in XGBoost", async () => {
		await fleet.addDigits();
		const spec = {
			technique: "differential_privacy",
			data: { set: "digits-8x8" },
			model: { kind: "explainable_boosting", pairs: 1, bins: { count: 4 } },
			training: { rounds: 14 },
			privacy: { epsilon: 6, delta: 1e-6 },
		};
		const { id: job } = await fleet.node(0).call("job.submit", { spec });
		await fleet.node(0).untilCompleted(job);
		for (const format of ["onnx", "xgboost"])
			await althing("model", "export", job, "--format", format, "--output", ".", "--force");

		await writeFile(join(folder, "rows.csv"), digitsSlice(0, 30).replace(/,[^,\n]*$/gm, ""));
		const { outputs } = await answerOf("model", "predict", job, "rows.csv");
		expect(outputs[0]).not.toEqual(outputs[1]);
		await expectAnswers(new Map([[folder, outputs.flat()]]));

		const example = examples.find((code) => code.includes("fetch_booster"));
		const told = await python(["-c", `JOB = "${job}"\n${example}print(answers[0, 0])`], folder);
		expect(Number(told)).toBeCloseTo(outputs[0][0], 5);
	});

	it("of a file with stated formats answers alike on the rows of `model inputs`", async () => {
		const lines = Array.from({ length: 2000 }, (_, i) => {
			const level = i % 50 === 0 ? "-99" : `${1 + (i % 7)},${100 + ((i * 37) % 900)}`;
			return [`0${1 + (i % 9)}/0${1 + (i % 4)}/1980`, level, i % 7 > 3 ? "yes" : "no"].join(";");
		});
		await writeFile(join(folder, "lab.csv"), `day;level;y\n${lines.join("\n")}\n`);
		const formats = "--decimal comma --date-format day=DD/MM/YYYY --missing-values -99";
		const { job } = await answerOf(
			...`train lab.csv --label y --epsilon 3 --output lab ${formats}`.split(" "),
		);

		const output = join(folder, "lab");
		await writeFile(join(output, "rows.jsonl"), await althing("model", "inputs", job, "lab.csv"));
		const [example = "", fromJson = ""] = examples;
		const script = `${example.replace(/^rows = .*\n/m, fromJson)}print(answers[:, -1].tolist())`;
		const exported: number[] = JSON.parse((await python(["-c", script], output)).trim().split("\n").at(-1)!);
		const { outputs } = await answerOf("model", "predict", job, "lab.csv");
		// Runtimes add in different orders, and the steep ramps of an additive model magnify their float32 rounding.
		expect(exported).toEqual(outputs.map(([, yes]: number[]) => expect.closeTo(yes!, 2)));
	});
});
