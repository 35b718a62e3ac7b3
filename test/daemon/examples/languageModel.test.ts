/** examples/notes-lora, by the commands of its guide: DistilGPT2 from the Hub, three nodes, an export and its perplexity. */
import { spawn } from "node:child_process";
import { once } from "node:events";
import { mkdtemp, readFile, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { describe, expect, it, onTestFinished } from "vitest";
import { builtProgram } from "#scripts/builtPackage.ts";
import { ENV, EXAMPLES, hasPackages, runAlthing, runPython } from "./programs.ts";

const CODE = join(EXAMPLES, "notes-lora");
const GUIDE = join(EXAMPLES, "../docs/how-to/lora-and-monai.md");
const PERPLEXITY = /Perplexity on (\d+) held-out notes: ([\d.]+) before, ([\d.]+) after/;

/** Runs the testnet until its job has ended, and returns what it has printed. */
async function train(directory: string): Promise<string> {
	const options = [
		"--nodes",
		"3",
		"--trainer",
		CODE,
		"--keep",
		"--stop-with-input",
		"--directory",
		directory,
	];
	const child = spawn(process.execPath, [builtProgram("althing.mjs"), "testnet", ...options], {
		env: ENV,
		stdio: ["pipe", "pipe", "inherit"],
	});
	const exit = once(child, "exit");
	onTestFinished(async () => {
		child.stdin.end();
		await exit;
		await rm(directory, { recursive: true, force: true });
	});

	const lines: string[] = [];
	for await (const line of createInterface({ input: child.stdout })) {
		lines.push(line);
		if (line.startsWith("To stop all nodes")) break;
	}
	child.stdout.resume();
	return lines.join("\n");
}

describe.skipIf(!hasPackages("peft", "torch"))("the LoRA example", { timeout: 1_800_000 }, () => {
	it("exports an adapter of DistilGPT2 with about the perplexity that the guide shows", async () => {
		const directory = await mkdtemp(join(tmpdir(), "althing-"));
		const printed = await train(directory);
		console.info(printed);
		const [, node] = /export ALTHING_DATA_DIR=(\S+)/.exec(printed)!;

		const output = join(directory, "adapter");
		await runAlthing(node!, "model", "export", "notes-lora", "--output", output);
		const measured = await runPython([join(CODE, "evaluate.py"), output, join(CODE, "notes.csv")]);
		console.info(measured);
		expect(JSON.parse(await readFile(join(output, "adapter_config.json"), "utf8"))).toMatchObject({
			base_model_name_or_path: "distilbert/distilgpt2",
			task_type: "CAUSAL_LM",
		});
		expect(await readFile(join(output, "model-card.md"), "utf8")).toMatch(/epsilon\D{1,12}(8|7\.9)/i);

		const readFigures = (text: string) => PERPLEXITY.exec(text)!.slice(1).map(Number);
		const [notes, before, after] = readFigures(measured);
		const shown = readFigures(await readFile(GUIDE, "utf8"));
		expect([notes, before]).toEqual([shown[0], expect.closeTo(shown[1]!, 0)]);
		// The noise, the samples and the initial values differ in every run.
		expect(after).toBeLessThan(Math.sqrt(before! * shown[2]!));
	});
});
