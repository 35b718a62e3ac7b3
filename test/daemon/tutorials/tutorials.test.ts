/** The tutorials work as written. test/testnet/testnet.test.ts follows the one about the testnet. */
import { describe, expect, it } from "vitest";
import { follow, hasPyTorch, missingLines, PYTHONPATH, stepsOf } from "./tutorial.ts";

const TEST_MS = 240_000;

/** Returns the last accuracy in the output, in percent. */
const finalAccuracy = (output: string) => Number([...output.matchAll(/accuracy +([\d.]+) ?%/g)].at(-1)?.[1]);

describe("the tutorial", { timeout: TEST_MS }, () => {
	it("trains a private model from a CSV file", async () => {
		const output = await follow(stepsOf("private-model"));
		expect(finalAccuracy(output)).toBeGreaterThan(80);
	});

	it("takes three organizations to a model in eight commands, and audits their job", {
		timeout: 2 * TEST_MS,
	}, async () => {
		const steps = stepsOf("three-organizations");
		const toModel = steps.slice(0, 1 + steps.findIndex(({ commands }) => commands.includes("model export")));
		expect(toModel.flatMap(({ commands }) => commands.match(/npx althing/g) ?? [])).toHaveLength(8);
		expect(toModel.filter(({ commands }) => /\.yaml|<</.test(commands))).toEqual([]);

		const output = await follow([...steps, ...stepsOf("audit-a-job")]);
		expect(Number(/^AUC +([\d.]+)/m.exec(output)?.[1])).toBeGreaterThan(0.75);
		expect(output).not.toMatch(/^(?:question|blocking):|another (?:unit|range)/m);
		expect(output).toMatch(/^cosigned by: +2 of 2$/m);
	});

	it("fits a Cox model across three hospitals in 12 commands", async () => {
		const steps = stepsOf("first-study");
		const beforeCleanUp = steps.slice(0, -1).flatMap(({ commands }) => commands.match(/npx althing/g) ?? []);
		expect(beforeCleanUp).toHaveLength(12);

		// The maximum of Efron's partial likelihood by SciPy's BFGS, with the hospitals as strata.
		expect(await follow(steps)).toMatch(/ 0\.0143 .* 0\.4764 .* 0\.8718 .* 0\.0760 /s);
	});

	it("makes a paper's tables and figures", async () => {
		// R's coxph on the pooled table, with the hospitals as strata.
		expect(await follow(stepsOf("paper"))).toMatch(/ -0\.233 +0\.092 +hormon\n.* 0\.496 +0\.038 /);
	});

	it.each([
		"first-study",
		"paper",
		"three-organizations",
		"audit-a-job",
		"private-model",
		"pytorch-model",
		"testnet",
	])("%s neither parses output nor polls", (name) => {
		for (const { commands } of stepsOf(name))
			expect(commands).not.toMatch(/\b(awk|grep|sleep|until)\b(?<!-until)/);
	});

	it.runIf(hasPyTorch())("federates a PyTorch model", async () => {
		// The first step downloads PyTorch, which the test environment already has.
		const [installation, ...steps] = stepsOf("pytorch-model");
		expect(installation?.commands).toContain("pip install");
		const output = await follow(steps, { PYTHONPATH });
		expect(output.match(/Trained 2730 parameters/g)).toHaveLength(3);
		expect(finalAccuracy(output)).toBeGreaterThan(50);
	});
});

describe("following a tutorial", () => {
	it("accepts other numbers and hashes, but not other words or another order", () => {
		const shown = "job 82ce1433172a  ... 93.9 %\n...\ncompleted\n";
		expect(missingLines(shown, "job 0123456789ab has 7 %\nmore\ncompleted")).toEqual([]);
		expect(missingLines(shown, "job 0123456789ab has 7 %\nfailed")).toEqual(["completed"]);
		expect(missingLines(shown, "completed\njob 0123456789ab has 7 %")).toEqual(["completed"]);
	});

	it.each([
		{ commands: "false\ntrue\n", shown: "" },
		{ commands: "echo error: none\n", shown: "error: ...\n" },
	])("fails if $commands does not end as shown", async (step) => {
		await expect(follow([step])).rejects.toThrow(step.commands);
	});
});
