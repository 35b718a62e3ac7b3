/** Exported models for tables, run by the Python packages that their users have. */
import { execFile, spawnSync } from "node:child_process";
import { delimiter, join } from "node:path";
import { promisify } from "node:util";
import { expect } from "vitest";

const SDK = join(import.meta.dirname, "../../../../sdk/python/src");
const env = {
	...process.env,
	PYTHONPATH: [SDK, process.env.ALTHING_PYTHON_PACKAGES, process.env.PYTHONPATH]
		.filter(Boolean)
		.join(delimiter),
	PYTHONDONTWRITEBYTECODE: "1",
	OMP_NUM_THREADS: "1",
};
const LOOK = "import sys, importlib.util as u; sys.exit(not all(map(u.find_spec, sys.argv[1:])))";

export const HAS_RUNTIMES =
	spawnSync("python3", ["-c", LOOK, "xgboost", "onnxruntime", "pandas", "sklearn"], { env }).status === 0;

/** What it prints. @param directory its working directory, and that of the node it may connect to */
export async function python(args: readonly string[], directory = "."): Promise<string> {
	const options = { cwd: directory, env: { ...env, ALTHING_DATA_DIR: directory }, maxBuffer: 2 ** 26 };
	return (await promisify(execFile)("python3", args, options)).stdout;
}

/** @param expected by folder with model.onnx, model.xgboost.json and rows.csv: [rows, outputs], row-major */
export async function expectAnswers(expected: ReadonlyMap<string, ArrayLike<number>>): Promise<void> {
	const told = await python([join(import.meta.dirname, "answers.py"), ...expected.keys()]);
	const answers: Record<string, number[]>[] = JSON.parse(told);
	for (const [i, [folder, values]] of [...expected].entries())
		for (const [way, given] of Object.entries(answers[i]!)) {
			expect(given).toHaveLength(values.length);
			const gap = Math.max(...given.map((value, at) => Math.abs(value - values[at]!)));
			expect(gap, `${way} in ${folder}`).toBeLessThan(5e-6);
		}
}

export function csvText(rows: readonly (readonly string[])[]): string {
	return rows.map((cells) => `${cells.map((cell) => `"${cell.replaceAll('"', '""')}"`).join()}\n`).join("");
}
