/** Runs the Python programs of this folder in a network namespace without an outside route. */
import { spawn } from "node:child_process";
import { once } from "node:events";
import { delimiter, join } from "node:path";
import { createInterface } from "node:readline";
import { AlthingError } from "#crypto/error.ts";
import type { Bench, Table } from "../../bench.ts";

const ROOT = join(import.meta.dirname, "../../..");
const PARTS = ["steps", "sensitivity", "rounds", "jobs"];

export const gpu: Bench<{ python: string; part: string }> = {
	name: "gpu",
	summary:
		"sensitivity and speed of DP-SGD on a GPU, beside Opacus, and PyTorch, Flower and FLARE jobs on it",
	options: {
		python: { description: "a Python with torch, opacus, peft, pandas and flwr", default: "python3" },
		part: { description: `all, or one of ${PARTS.join(", ")}`, default: "all", choices: ["all", ...PARTS] },
	},
	libraries: [],
	notes: [
		"With a GPU, the models are ResNet-18 with group normalization at 224 pixels, and BERT-base with LoRA at 128 tokens, in batches of 256. Without one they are much smaller, and the timings mean nothing.",
		"A step is a forward and a backward pass over records that are already on the device. A clipped step includes the copy of its sum to the host.",
		"In a round, three trainers share the device, and each has about four batches. It is compared with twelve plain steps.",
	],
	async run({ python, part }) {
		const parts = part === "all" ? PARTS.join() : part;
		const program = [python, join(import.meta.dirname, "main.py"), parts];
		const testnet = [process.execPath, join(ROOT, "bin/testnet.mjs")];
		const packages = [join(ROOT, "sdk/python/src"), process.env.PYTHONPATH].filter(Boolean);
		const child = spawn("unshare", ["--map-root-user", "--net", ...program, ...testnet], {
			env: { ...process.env, PYTHONPATH: packages.join(delimiter), PYTHONDONTWRITEBYTECODE: "1" },
			stdio: ["ignore", "pipe", "inherit"],
		});
		const [lines, [code]] = await Promise.all([
			Array.fromAsync(createInterface({ input: child.stdout })),
			once(child, "close"),
		]);
		if (code !== 0)
			throw new AlthingError(
				"bench.program_ended",
				`${python} has failed. It needs torch, opacus, peft, pandas and flwr, and Linux with user namespaces.`,
			);
		return lines.map((line): Table => JSON.parse(line));
	},
};
