/** The notebooks of the Python package, run from top to bottom as a reader would: each starts nodes of its own. */
import { execFile, spawnSync } from "node:child_process";
import { mkdtemp, rm, symlink } from "node:fs/promises";
import { tmpdir } from "node:os";
import { delimiter, dirname, join } from "node:path";
import { promisify } from "node:util";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { builtProgram } from "../../scripts/builtPackage.ts";

const SDK = join(import.meta.dirname, "../../sdk/python");
const EXAMPLES = join(SDK, "examples");
const TEST_MS = 240_000;

const PACKAGES = [join(SDK, "src"), process.env.ALTHING_PYTHON_PACKAGES, process.env.PYTHONPATH]
	.filter((path) => path !== undefined)
	.join(delimiter);

let programs = "";

/** Whether Python can import these; without importing them, which takes seconds. */
function hasPackages(...names: string[]): boolean {
	const look = "import sys, importlib.util as u; sys.exit(not all(map(u.find_spec, sys.argv[1:])))";
	const env = { ...process.env, PYTHONPATH: PACKAGES };
	return spawnSync("python3", ["-c", look, ...names], { env }).status === 0;
}

async function run(notebook: string): Promise<string> {
	const { stdout } = await promisify(execFile)(
		"python3",
		[join(EXAMPLES, "run.py"), join(EXAMPLES, notebook)],
		{
			env: {
				...process.env,
				PATH: [programs, dirname(process.execPath), process.env.PATH].join(delimiter),
				PYTHONPATH: PACKAGES,
				PYTHONDONTWRITEBYTECODE: "1",
				MPLBACKEND: "Agg",
			},
		},
	);
	return stdout;
}

describe("the notebook", () => {
	beforeAll(async () => {
		programs = await mkdtemp(join(tmpdir(), "althing-programs-"));
		await symlink(builtProgram("althing.mjs"), join(programs, "althing"));
	});

	afterAll(async () => {
		await rm(programs, { recursive: true, force: true });
	});

	it.skipIf(!hasPackages("pandas", "matplotlib"))("about budgets runs", { timeout: TEST_MS }, async () => {
		const shown = await run("budgets.ipynb");
		expect(shown).toMatch(/breast-cancer +Aarhus +tumours +train/);
		expect(shown).toMatch(/budget\.frozen/);
	});

	it.runIf(hasPackages("pandas", "sklearn"))("about risk scores runs", { timeout: TEST_MS }, async () => {
		const [, score] = /together, epsilon 4 +([\d.]+)/.exec(await run("risk_scores.ipynb")) ?? [];
		expect(Number(score)).toBeGreaterThan(0.85);
	});

	it.runIf(hasPackages("pandas", "transformers", "peft"))(
		"about LoRA runs",
		{ timeout: TEST_MS },
		async () => {
			const [, before, after] = /public model (\d+)%, adapted (\d+)%/.exec(await run("lora.ipynb")) ?? [];
			expect(Number(after)).toBeGreaterThan(Number(before) + 15);
		},
	);
});
